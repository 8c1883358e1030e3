#pragma once

#include <vector>

#include "sim/check/holding.hpp"
#include "sim/check/key_history.hpp"
#include "sim/check/violation.hpp"

namespace starling::sim {

/// Rules 1 to 4 of the checker: what each replica holds of a key at the time `at`, after healing, against all that was
/// ever asked and answered.
void check_ending(const KeyHistory& key, const std::vector<Holding>& holdings, Instant at, Verdict& verdict);

/// Returns the holdings without the values that the expiry sweep may have removed between the reading of two replicas.
std::vector<Holding> without_expired(const KeyHistory& key, std::vector<Holding> holdings, Instant at);

}  // namespace starling::sim
