#pragma once

#include <optional>

#include "health/observe/roster.hpp"

namespace starling::health {

/// Returns the problem of conflicting rings, or of members that wait for their admission.
std::optional<port::Problem> agreement_problem(const Roster& roster, Instant now);
/// Fails with that problem if it keeps the ring from changing.
Result<> check_agreement(const Roster& roster, Instant now);

}  // namespace starling::health
