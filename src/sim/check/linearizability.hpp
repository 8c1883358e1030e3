#pragma once

#include <cstddef>
#include <vector>

#include "sim/check/atomic_history.hpp"
#include "sim/check/violation.hpp"

namespace starling::sim {

inline constexpr std::size_t search_effort_max = 30'000'000;

/// Searches, key by key, for an order of the operations that respects real time and explains every answer. Returns a
/// violation of "linearizability" for each key that has none, and one of "undecided" where the search gave up after
/// trying `effort_max` moves. Each names the few operations at which the longest order ends.
void check_linearizable(const AtomicHistory& history, const AtomicTolerance& tolerance, Verdict& verdict,
                        std::size_t effort_max = search_effort_max);
std::vector<Violation> check_linearizable(const AtomicHistory& history, const AtomicTolerance& tolerance = {},
                                          std::size_t effort_max = search_effort_max);

}  // namespace starling::sim
