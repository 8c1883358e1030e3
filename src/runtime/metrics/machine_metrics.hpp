#pragma once

#include <vector>

#include "port/metric.hpp"

namespace starling::runtime {

/// What this process takes of its machine, under the names that programs of all kinds use for it.
std::vector<port::Metric> machine_metrics();

}  // namespace starling::runtime
