#pragma once

#include <span>

#include "base/bytes.hpp"
#include "port/metric.hpp"

namespace starling::gateway::http {

/// Formats metrics in the text format of Prometheus.
Bytes in_text(std::span<const port::Metric> metrics);

}  // namespace starling::gateway::http
