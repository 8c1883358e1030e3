#pragma once

#include <cstddef>
#include <vector>

#include "sim/check/atomic_history.hpp"
#include "sim/check/violation.hpp"

namespace starling::sim {

/// Searches, key by key, for an order of the operations that respects real time and explains every answer. Returns a
/// violation of "linearizability" for each key that has none, and one of "undecided" where the search gave up after
/// trying `effort_max` moves. Each names the few operations at which the longest order ends.
std::vector<Violation> check_linearizable(const AtomicHistory& history, const AtomicTolerance& tolerance = {},
                                          std::size_t effort_max = 30'000'000);

}  // namespace starling::sim
