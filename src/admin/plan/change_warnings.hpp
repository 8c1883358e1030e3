#pragma once

#include <string>
#include <vector>

#include "health/observe/roster.hpp"
#include "topology/intent.hpp"

namespace starling::admin {

/// Returns warnings for a ring change that removes a live member, leaves fewer members than replicas or ignores
/// machines.
std::vector<std::string> warnings_on(const health::Roster& roster, port::ChangeRequest::Kind kind,
                                     const topology::Intent& intent);

}  // namespace starling::admin
