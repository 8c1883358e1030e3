#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "sim/model/fault_spec.hpp"
#include "sim/world/linked_worlds.hpp"

namespace starling::sim {

/// What may happen to linked sites.
struct SiteTerrain {
  std::vector<Route> links;
  std::optional<SiteIndex> rolls_back{};  ///< this site does, once
  /// Moves a home to the site, by force if the flag is set.
  std::function<void(SiteIndex, bool)> promote{};
  bool is_linked{};  ///< before the faults begin
};

/// Returns faults of links and of whole sites, for so long from now on. Each seed leaves some kinds out.
std::vector<Fault> draw_site_faults(Random& random, LinkedWorlds& worlds, const SiteTerrain& terrain, Duration length);

/// Returns whether the kind is a fault of a link or of a whole site.
inline bool is_site_fault(FaultKind kind) { return static_cast<std::size_t>(kind) >= fault_kinds; }

/// Builds such a fault for a workload that begins now. Returns nothing if its sites or choices are impossible.
std::optional<Fault> build_site_fault(const FaultSpec& spec, LinkedWorlds& worlds, const SiteTerrain& terrain);

}  // namespace starling::sim
