#pragma once

#include <vector>

#include "sim/trial.hpp"

/// Derives a trial's cluster from its seed and options, and founds it.
namespace starling::sim {

Setting setting_of(const TrialConfig& config);
WorldConfig world_config_of(const TrialConfig& config, const Setting& setting);

/// Adds and returns the hosts that may join later: one that asks to join and one that waits to be invited, or a
/// machine of two.
std::vector<HostIndex> add_reserves(World& world, const TrialConfig& config, const Setting& setting);

/// Returns whether a node of the previous release founds the cluster, so that there is something to regroup.
bool regroups(const TrialConfig& config, const Setting& setting);

/// Starts the hosts that are in use, and runs the world until they form a cluster.
void found_cluster(World& world, const TrialConfig& config, const Setting& setting);

}  // namespace starling::sim
