#pragma once

#include <optional>

#include "ring/features.hpp"
#include "ring/ring.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// The ring that a host goes by, as it says; nothing if it is down, or has none.
std::optional<ring::Ring> ring_at(World& world, HostIndex host);
/// Of the first host that is ready.
std::optional<ring::Ring> ring_of(World& world);
/// With the highest epoch of all that those in service go by.
std::optional<ring::Ring> newest_ring(World& world);
/// Returns whether some ready host allows the feature. The rings above are those for clients, and lack the policy.
bool allows(World& world, const ring::ClusterFeature& feature);

}  // namespace starling::sim
