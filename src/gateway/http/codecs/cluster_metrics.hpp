#pragma once

#include <vector>

#include "port/client.hpp"

/// Appends the figures of `kvcli status` as metrics.
namespace starling::gateway::http {

void append_metrics(std::vector<port::Metric>& metrics, const port::StatusReply& status);
void append_metrics(std::vector<port::Metric>& metrics, const port::RepairStatusReply& repair);

}  // namespace starling::gateway::http
