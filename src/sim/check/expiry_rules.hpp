#pragma once

#include <vector>

#include "sim/check/checker.hpp"

namespace starling::sim {

/// Judges the operations `ids` of one key that uses TTLs, touches or overwrites.
///
/// - "expiry": a read shows no value after its deadline, and misses no acknowledged value before it, unless another
///   write may have replaced that value. An acknowledged touch moves the deadlines of the values before it.
/// - "overwrite": a read shows at most one overwrite, and nothing that was acknowledged before an acknowledged
///   overwrite began. No clock may change that order.
/// - "no resurrection", "no phantom": as for other keys.
///
/// The holdings count as reads that may also show hidden values.
void check_expiry(const History& history, const std::vector<OpId>& ids, const Promises& promises, const Ending& ending,
                  Verdict& verdict);

}  // namespace starling::sim
