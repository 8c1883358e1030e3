#pragma once

#include <vector>

#include "port/metric.hpp"

namespace starling::runtime {

/// Returns the standard Prometheus process metrics.
std::vector<port::Metric> machine_metrics();

}  // namespace starling::runtime
