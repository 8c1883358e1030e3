#pragma once

#include "admin/change/ring_changes.hpp"
#include "admin/plan/change_checks.hpp"
#include "health/observe/roster.hpp"
#include "port/topology.hpp"

namespace starling::admin {

/// What a member does next to make the wanted nodes the members.
struct ReconcileStep {
  port::ReconcileReply reply;
  topology::Intent intent{};  ///< the change to begin, unless it is empty
  bool aborts{};              ///< the change that is under way
};

/// Compares the ring with the request's nodes, by the reports of a survey that has just ended. A step depends on no
/// earlier one, so any member can take the next. It keeps these rules:
///
/// - Nobody leaves until all wanted nodes are members. So a misspelt name removes nothing.
/// - Only a running member leaves, because only it can hand over the writes that no other node has.
/// - No key loses a replica, a zone or a machine.
/// - "Reconciled" needs a majority that confirms this ring.
ReconcileStep plan_step(const health::Roster& roster, const RingChanges& changes, const port::ChangeRequest& request,
                        PartitionSize size, Instant now);

}  // namespace starling::admin
