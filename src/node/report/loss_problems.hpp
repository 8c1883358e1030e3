#pragma once

#include <vector>

#include "node/cluster.hpp"

namespace starling::node {

/// Returns the status problems about lost rows, and about damage that no other replica can repair.
std::vector<port::Problem> loss_problems(const Cluster& cluster, Instant now);

}  // namespace starling::node
