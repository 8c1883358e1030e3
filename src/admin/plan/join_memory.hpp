#pragma once

#include <vector>

#include "health/observe/roster.hpp"
#include "topology/imbalance.hpp"
#include "topology/intent.hpp"

namespace starling::admin {

/// Returns the joiners that a higher `node.count` has added to a machine, and that lack the memory for their keys. They
/// share it with the machine's members, which would refuse new keys too.
std::vector<topology::HeldJoin> joins_without_memory(const health::Roster& roster, const topology::Intent& intent,
                                                     Instant now);

}  // namespace starling::admin
