#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "sim/model/fault.hpp"
#include "sim/world/linked_worlds.hpp"

namespace starling::sim {

/// What may happen to linked sites.
struct SiteTerrain {
  std::vector<Route> links;
  std::optional<SiteIndex> rolls_back{};  ///< this site does, once
  /// Moves a home to the site, by force if the flag is set.
  std::function<void(SiteIndex, bool)> promote{};
};

/// Returns faults of links and of whole sites, for so long from now on. Each seed leaves some kinds out.
std::vector<Fault> draw_site_faults(Random& random, LinkedWorlds& worlds, const SiteTerrain& terrain, Duration length);

}  // namespace starling::sim
