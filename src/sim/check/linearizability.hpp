#pragma once

#include <cstddef>
#include <vector>

#include "sim/check/atomic_history.hpp"
#include "sim/check/violation.hpp"

namespace starling::sim {

/// Searches, key by key, for an order of the operations that respects real time and explains every answer. Returns a
/// violation of "linearizability" for each key that has none, and one of "undecided" where the search gave up after
/// `backtracks_max` wrong turns. Each names the few operations at which the longest order ends.
std::vector<Violation> check_linearizable(const AtomicHistory& history, const AtomicTolerance& tolerance = {},
                                          std::size_t backtracks_max = 5'000'000);

}  // namespace starling::sim
