#pragma once

#include <map>
#include <set>

#include "admin/exclusion/replica.hpp"
#include "expiry/early_repair.hpp"
#include "health/observe/roster.hpp"
#include "port/outbox.hpp"
#include "recovery/actor_check.hpp"
#include "topology/register.hpp"
#include "wire/messages.hpp"

namespace starling::admin {

/// Lets garbage go while a member is down (docs/internals/repair.md). The first three steps are rings:
///
/// 1. The member is *fenced*, and casts no further vote on atomic keys.
/// 2. The other replicas pass a *barrier*: they pull from each other. They are a majority, so each then has every
///    proposal that was chosen before the fence. The member is now *excluded*: tombstones and sweeps ignore it.
/// 3. It returns, and lifts its own fence.
/// 4. It *resyncs* each partition before it serves it. A record says that all are done, so a snapshot resyncs again.
class Exclusions {
 public:
  Exclusions(const health::Roster& roster, topology::Register& votes, const recovery::ActorCheck& actor_check,
             ExclusionReplica& replica, expiry::EarlyRepair& early_repair)
      : roster_(roster), votes_(votes), actor_check_(actor_check), replica_(replica), early_repair_(early_repair) {}

  /// Call it at the start too, and before any other module serves by the placement.
  void on_ring(const port::View& view, port::Outbox& out);

  /// Takes the next step. To be called about once a second.
  void poll(const port::View& view, port::Outbox& out);
  void after_step(const port::View& view, port::Outbox& out);
  /// Reports whether garbage threatens this node's memory or disk.
  void set_pressure(bool pressure) { pressure_ = pressure; }
  /// Excludes the members that are unreachable now, and has all others reap.
  void reclaim(std::optional<ring::Requester> requester, const port::View& view, port::Outbox& out);
  void on_message(NodeId from, wire::BarrierPassed passed, const port::View& view, port::Outbox& out);

  bool is_pressed() const { return pressure_; }
  /// Returns whether an administrator has just asked this node to reclaim.
  bool is_reclaiming(Instant now) const;
  /// Returns whether this node can propose a ring now.
  bool can_propose() const;

 private:
  bool should_fence(NodeId node, const port::View& view) const;
  void report_barrier(const port::View& view, port::Outbox& out);

  const health::Roster& roster_;
  topology::Register& votes_;
  const recovery::ActorCheck& actor_check_;
  ExclusionReplica& replica_;
  expiry::EarlyRepair& early_repair_;
  std::set<NodeId> excluded_;
  std::map<NodeId, Epoch> passed_;
  std::map<NodeId, Instant> ordered_until_;
  Instant reclaiming_until_;
  std::optional<ring::Requester> ordered_by_;
  bool pressure_{};
};

}  // namespace starling::admin
