#pragma once

#include <optional>
#include <string>

#include "health/observe/roster.hpp"

namespace starling::admin {

/// Returns a warning if one of several zones or machines holds so many replicas that keys need it for their majority.
std::optional<std::string> domain_loss_warning(const ring::Ring& ring);
/// Returns a warning if nodes share a machine that the ring cannot record before the upgrade is finished.
std::optional<std::string> deferred_machine_warning(const health::Roster& roster, std::vector<ring::Member> joiners);

/// Adds held joins, skew, replicas that share a machine, and labels that the ring lacks.
void add_placement(const health::Roster& roster, Instant now, port::StatusReply& status);

}  // namespace starling::admin
