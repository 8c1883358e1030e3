#pragma once

#include <string>
#include <vector>

#include "node/cluster.hpp"
#include "topology/intent.hpp"

namespace starling::node {

/// Returns warnings for a ring change that removes a live member, leaves fewer members than replicas or ignores
/// machines.
std::vector<std::string> warnings_on(const Cluster& cluster, port::ChangeRequest::Kind kind,
                                     const topology::Intent& intent);

}  // namespace starling::node
