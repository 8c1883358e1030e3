#pragma once

#include <optional>

#include "node/cluster.hpp"

namespace starling::node {

/// Returns the problem of conflicting rings, or of members that wait for their admission.
std::optional<port::Problem> agreement_problem(const Cluster& cluster, Instant now);
/// Fails with that problem if it keeps the ring from changing.
Result<> check_agreement(const Cluster& cluster, Instant now);

}  // namespace starling::node
