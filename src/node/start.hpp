#pragma once

#include <optional>

#include "port/outbox.hpp"

namespace starling::node {

struct Cluster;
struct Rooms;

/// A node's startup sequence.
///
/// With a stored ring, it checks its boot id with peers, persists a new one and resumes that ring. Without one, it
/// creates or joins a cluster. It then confirms its actors, and becomes ready when it reaches a majority or after a
/// short timeout.
class Start {
 public:
  /// Runs once, before the first step.
  void begin(Rooms& rooms, Instant now, port::Outbox& out) const;
  /// Advances startup after each step without a ring.
  void find_ring(Rooms& rooms, Instant now, port::Outbox& out);
  /// Advances startup after each step with a ring.
  void take_place(Rooms& rooms, Cluster& cluster, Instant now, port::Outbox& out);
  void on_stored(Rooms& rooms, port::Ticket ticket, const Result<storage::Answer>& answer, Instant now,
                 port::Outbox& out) const;

 private:
  port::Ticket boot_id_saving_;
  std::optional<Instant> confirmed_;  ///< when the actors were confirmed
};

}  // namespace starling::node
