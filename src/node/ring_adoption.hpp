#pragma once

#include <optional>

#include "port/outbox.hpp"
#include "ring/ring.hpp"

namespace starling::node {

struct Cluster;

/// Saves each decided ring, and then hands it to all modules. No module acts on a ring before it is durable, so a
/// restart never takes the node back to an earlier one.
class RingAdoption {
 public:
  /// Takes a ring that a majority has decided. It is saved once the old copies of the partitions that it gives to this
  /// node are gone.
  void take(Cluster& cluster, ring::Ring ring, Instant now, port::Outbox& out);
  void on_saved(Cluster& cluster, const Result<storage::Answer>& answer, Instant now, port::Outbox& out);
  /// Takes the rings that were decided at this node.
  void after_step(Cluster& cluster, Instant now, port::Outbox& out);

 private:
  void adopt(Cluster& cluster, const ring::Ring& before, Instant now, port::Outbox& out);

  std::optional<ring::Ring> next_;  ///< not saved yet
  Epoch decided_here_;              ///< the last ring that this node has decided, and therefore announces
};

}  // namespace starling::node
