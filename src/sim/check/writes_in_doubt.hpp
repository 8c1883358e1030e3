#pragma once

#include "sim/check/key_history.hpp"

namespace starling::sim {

/// An attempt in doubt may take effect at any later time, but only once. This finds the reads whose missing values
/// nothing else explains, and bounds each write whose attempts they have used up, so that it excuses no later loss.
void bound_writes_in_doubt(KeyHistory& key);

}  // namespace starling::sim
