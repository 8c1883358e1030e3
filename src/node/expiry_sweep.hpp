#pragma once

#include <cstdint>
#include <optional>

#include "port/outbox.hpp"

namespace starling::node {

struct Cluster;

/// Removes expired values from the disks. Each pass searches this node's partitions, and has the keys it finds
/// rewritten a batch at a time. The first reachable replica of a partition acts first; the others catch what it lacks.
class ExpirySweep {
 public:
  void start(Cluster& cluster, Instant now, port::Outbox& out);
  void on_timer(Cluster& cluster, port::Ticket ticket, Instant now, port::Outbox& out);
  void on_stored(Cluster& cluster, port::Ticket ticket, const Result<storage::Answer>& answer, Instant now,
                 port::Outbox& out);

  /// Has anti-entropy and the reaper run every few seconds for a while.
  void hurry(Instant now) { hurry_until_ = now + 20s; }
  /// To be called about once a second.
  void poll(Cluster& cluster, Instant now, port::Outbox& out);
  /// Returns how many expired keys the last pass could not remove.
  std::uint64_t left() const { return left_; }

 private:
  static void remove(Cluster& cluster, const ring::Key& key, Instant now, port::Outbox& out);
  /// Returns whether removals are still in flight.
  static bool busy(const Cluster& cluster);
  void wait_until(Cluster& cluster, Instant at, port::Outbox& out);
  /// Starts repair ahead of its period, to reap many tombstones or to rebuild the trees that a full disk has dropped.
  void hasten_repair(Cluster& cluster, bool trees_missing, Instant now, port::Outbox& out);

  port::Ticket awaited_;  ///< the timer or the search
  ring::Key position_;
  Instant search_began_;
  Instant next_repair_;
  std::uint64_t removed_at_repair_{};
  int repair_rounds_left_{};
  Instant hurry_until_;
  bool compared_{};  ///< at the last poll
  bool in_pass_{};
  std::uint64_t found_{};  ///< in this pass
  std::uint64_t removed_before_pass_{};
  std::uint64_t left_{};
};

}  // namespace starling::node
