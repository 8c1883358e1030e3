#pragma once

#include "kvsim/plan.hpp"

namespace starling::kvsim {

/// Takes an empty cluster of `plan.scale` nodes through founding, idling, a join and a crash, and prints the simulated
/// time and traffic of each phase. Returns false if a phase does not finish.
bool measure_scale(const Plan& plan);

}  // namespace starling::kvsim
