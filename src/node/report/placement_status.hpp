#pragma once

#include <optional>
#include <string>

#include "node/cluster.hpp"

namespace starling::node {

/// Returns a warning if nodes share a machine that the ring cannot record before the upgrade is finished.
std::optional<std::string> deferred_machine_warning(const Cluster& cluster, std::vector<ring::Member> joiners);

/// Adds held joins, skew, replicas that share a machine, and labels that the ring lacks.
void add_placement(const Cluster& cluster, Instant now, port::StatusReply& status);

}  // namespace starling::node
