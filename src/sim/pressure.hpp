#pragma once

#include <cstdint>

#include "sim/trial.hpp"

namespace starling::sim {

/// What a seed with `--pressure` does. Seeds take these in turn, by their remainder.
enum class Pressure : std::uint8_t { disk, link, cpu, join, catch_up, hung_replica, kinds };

/// Runs a cluster with the default settings, without faults, and with round trips of up to 300 ms. The rules are:
///
/// - *goodput*: at two to ten times the capacity, at least half of the capacity succeeds;
/// - *recovery*: 3 s after the load has fallen, every request succeeds in time again;
/// - *fair share*: meanwhile, nine in ten of another user's twenty small requests a second succeed;
/// - *waiting clients*: of the commands of Redis clients, which wait for their replies, at most 2 % fail. The same
///   holds for the writes that store the keys to be read;
/// - *no suspicion*: no node suspects another;
/// - *bounded queues*: no disk, link or event loop is ever 2 s behind;
/// - *outcomes*: a refused write has had no effect, and an acknowledged one can be read;
/// - *bulk*: a join or a catch-up over a narrow link ends in time, after at most twice its bytes;
/// - *availability*: each kind of request succeeds in time, also beside a replica that has just hung.
///
/// A request is *in time* within a second and six round trips.
TrialResult run_under_pressure(const TrialConfig& config);

}  // namespace starling::sim
