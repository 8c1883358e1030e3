#pragma once

#include <vector>

#include "port/client.hpp"

namespace starling::health {

/// Reports default quorums that exceed the number of replicas.
std::vector<port::Problem> levels_problems(port::QuorumLevel read, port::QuorumLevel write, std::size_t replicas);

}  // namespace starling::health
