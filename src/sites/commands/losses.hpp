#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sites/homes/source.hpp"
#include "sites/local/local_site.hpp"

namespace starling::sites {

/// A link that is about to start carrying writes.
struct LinkStart {
  homes::Source other;
  std::vector<wire::PartitionDots> its_seen;  ///< see survey_all()
  std::optional<wire::Neighbours> its_neighbours{};
  bool is_new{};         ///< it is being added, and not resumed
  bool pulls{};          ///< this site begins to pull
  bool serves{};         ///< the other one does
  Duration scan_time{};  ///< of large clusters, only a sample is compared
};

using Warnings = std::vector<std::string>;

/// Counts the plain values that the link would delete or replace: those that one site has, and that the other has seen
/// but does not hold, or hides by a later overwrite. Fails with `invalid` and these numbers if the operator has to
/// confirm that. It also does so if it cannot count what a consumer of this site would
/// lose. Other errors mean that the sites could not be compared.
void check_losses(LocalSite& local, LinkStart start, Callback<Warnings> then);

}  // namespace starling::sites
