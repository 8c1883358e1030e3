#pragma once

#include <vector>

#include "health/observe/roster.hpp"
#include "ring/member.hpp"
#include "topology/imbalance.hpp"
#include "topology/intent.hpp"

/// A member's labels are its zone, machine and weight. Gossip has the configured ones, and placement follows those that
/// the ring has recorded, so a restart or an upgrade alone moves no data.
namespace starling::admin {

/// Returns the joining member that a node asks to become.
ring::Member member_of(const wire::JoinAsk& ask);
/// Returns the member with its configured labels, as far as gossip knows them.
ring::Member as_configured(const health::Roster& roster, ring::Member member);
/// Returns the members whose configured labels the ring lacks and can record now.
std::vector<ring::Member> changed_labels(const health::Roster& roster);
/// Returns the members that have no machine in the ring yet, with the configured one. Any change of members records it.
std::vector<ring::Member> new_machines(const health::Roster& roster);

/// Names members and nodes that ask to join. The result refers to `roster`.
topology::NameOf node_namer(const health::Roster& roster, Instant now);

/// Returns the nodes of this intent whose join is held.
std::vector<topology::HeldJoin> held_joins(const health::Roster& roster, const topology::Intent& intent, Instant now);
/// Returns the waiting nodes whose join is held. Automatic joins cannot count on nodes that wait for an operator.
std::vector<topology::HeldJoin> held_joins(const health::Roster& roster, Instant now);
/// Returns the takeover or join that begins without a command; it is empty if there is none.
topology::Intent automatic_join(const health::Roster& roster, Instant now);

}  // namespace starling::admin
