#pragma once

#include <optional>
#include <span>

#include "sim/check/violation.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// Restarts the hosts that run an older release.
void install_newest_release(World& world);
/// Takes the next step to a cluster in which nothing holds garbage back.
void tidy_up(World& world);

/// The rule "young size". An operator removes the members that are lost and the consumers of the feed, finishes the
/// upgrade, and deletes all plain keys and items. No row of them may be left a while later, and no context may be
/// larger than a young cluster's. The worlds are linked sites, or just one, and must have recovered from their faults.
/// `has_lost_data`: some node or site has lost writes that it had.
std::optional<Violation> check_young_size(std::span<World* const> worlds, bool has_lost_data, Coverage& coverage);

}  // namespace starling::sim
