#pragma once

#include <map>
#include <set>
#include <vector>

#include "atomic/service.hpp"
#include "recovery/recovering.hpp"
#include "repair/repair.hpp"

namespace starling::admin {

/// Returns the partitions that have a fenced replica which is not excluded yet.
std::set<PartitionId> barrier_partitions(const ring::Ring& ring);

/// A replica's part in exclusions (exclusions.hpp): it passes the barrier of another member's fence, and resyncs after
/// its own.
class ExclusionReplica {
 public:
  ExclusionReplica(NodeId self, port::Tickets& tickets, recovery::Recovering& recovering, repair::Repair& repair,
                   const atomic::Service& atomic)
      : self_(self), tickets_(tickets), recovering_(recovering), repair_(repair), atomic_(atomic) {}

  static constexpr const char* record_name = "resynced";

  /// Reads that record. Call it before the first on_ring().
  void resume(BytesView saved, const ring::Ring& ring);
  void on_ring(const port::View& view, port::Outbox& out);
  /// Concludes the pulls that have ended. Returns true if they belong to a barrier.
  bool after_step(const port::View& view, port::Outbox& out);
  /// Returns whether the ring has a barrier, and this replica has done its part.
  bool has_passed_barrier(const port::View& view) const;

  /// Returns false, and answers the pull, if this node is no fit source. Clears `stale_before` if it may lack rows.
  bool admit(NodeId from, wire::PullRequest& pull, const port::View& view, port::Outbox& out) const;

  /// Returns the partitions that this node has got since it was first fenced, each with the epoch in which it learned
  /// that. The barriers of earlier fences did not cover them, so a replica may lack a proposal that was chosen.
  const std::map<PartitionId, Epoch>& gained() const { return gained_; }

 private:
  void note_gains(const ring::Ring& ring, const ring::Member& self, port::Outbox& out);
  void save(port::Outbox& out) const;
  void begin_pulls(const port::View& view, port::Outbox& out);

  NodeId self_;
  port::Tickets& tickets_;
  recovery::Recovering& recovering_;
  repair::Repair& repair_;
  const atomic::Service& atomic_;
  Epoch resynced_;   ///< this node's Member::stale_before, once all partitions are resynced
  Epoch resyncing_;  ///< and when the present resync began
  std::vector<PartitionId> owned_;
  std::map<PartitionId, Epoch> gained_;
};

}  // namespace starling::admin
