#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/check/linkage.hpp"
#include "sim/trial.hpp"

namespace starling::sim {

/// What a seed decides about its linked sites. Each site also draws a Setting from a seed of its own.
struct SitesSetting {
  /// A run lasts this many times as long as usual, so that garbage is collected while a link is down.
  static constexpr int slowness = 2;

  explicit SitesSetting(const TrialConfig& config);

  TrialConfig config_of(SiteIndex site) const;
  Setting setting_of(SiteIndex site) const;
  bool is_mesh() const { return links.size() == sites * (sites - 1); }
  /// Returns a line for the story of a failure.
  std::string text() const;

  TrialConfig trial;
  std::size_t sites{};
  std::vector<Route> links;  ///< in the order in which they are added
  Duration round_trip{};
  bool links_late{};  ///< during the faults, when all sites have data
  std::optional<SiteIndex> rolls_back;
};

}  // namespace starling::sim
