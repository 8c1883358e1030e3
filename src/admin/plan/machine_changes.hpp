#pragma once

#include <set>
#include <string>
#include <vector>

#include "health/observe/roster.hpp"
#include "port/topology.hpp"
#include "topology/intent.hpp"

/// Ring changes of whole machines.
namespace starling::admin {

/// Returns the machines of which only some new nodes ask to join so far. Their join waits a few seconds for the others.
std::set<std::string> starting_machines(const health::Roster& roster, Instant now);
/// Returns why the join of such a machine has not begun.
std::string still_starting(const std::string& machine);

/// Returns on how many machines each key will be after the change, or 0 if the change is invalid.
std::size_t machines_per_key(const ring::Ring& ring, const topology::Intent& intent);

/// Extends the replacement of one node to the other nodes of both services, where their first nodes were named.
Result<> expand_replacement(const health::Roster& roster, const port::ChangeRequest& request, topology::Intent& intent,
                            Instant now);

/// Replaces each machine in a join, leave or removal by the ids of the nodes concerned, and returns warnings.
/// A removal takes only the members that are down, so that repeating it spares their successors.
Result<std::vector<std::string>> expand_machines(const health::Roster& roster, port::ChangeRequest& request,
                                                 Instant now);

}  // namespace starling::admin
