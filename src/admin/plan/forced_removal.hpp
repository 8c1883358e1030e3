#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "health/observe/roster.hpp"
#include "membership/node_names.hpp"
#include "port/topology.hpp"
#include "ring/ring.hpp"
#include "topology/voter_watch.hpp"

namespace starling::admin {

/// A removal by force, for the operator: who is meant, what it moves, and at what price. How it is decided:
/// topology/new_lineage.hpp.

/// Members whom an operator says are gone for good; also by their ids, should no member have heard of them since the
/// start.
Result<std::vector<NodeId>> gone_for_good(const health::Roster& roster, std::span<const port::NodeName> names);
/// From `before` to the new lineage, and what follows from that by itself.
port::ChangeReply forced_reply(const ring::Ring& before, const ring::Ring& ring,
                               const std::vector<membership::Named>& known,
                               std::optional<std::uint64_t> partition_bytes);
/// Those of them that may live behind a network that is cut: this node has not been without them for long, and they
/// have not said goodbye.
std::vector<NodeId> alive_lately(const health::Roster& roster, std::span<const NodeId> gone, Instant now);
/// What may be lost if these are gone, in words with figures; and what becomes of those that may be alive.
std::string price_of(const health::Roster& roster, std::span<const NodeId> gone,
                     std::optional<std::uint64_t> partition_bytes, Instant now);
/// Returns the same for overriding the obstacles; empty if there are none.
std::string price_of(const health::Roster& roster, const topology::Obstacles& obstacles);

}  // namespace starling::admin
