#pragma once

#include <vector>

#include "sites/homes/source.hpp"
#include "sites/local/local_site.hpp"

namespace starling::sites {

/// A link that is about to start carrying writes.
struct LinkStart {
  homes::Source other;
  std::vector<wire::PartitionDots> its_seen;  ///< see survey_all()
  bool is_new{};                              ///< it is being added, and not resumed
  bool pulls{};                               ///< this site begins to pull
  bool serves{};                              ///< the other one does
  Duration scan_time{};                       ///< of large clusters, only a sample is compared
};

/// Counts the plain values that the link would delete or replace: those that one site has, and that the other has seen
/// but does not hold. Fails with `invalid` and these numbers if the operator has to confirm that. Other errors mean
/// that the sites could not be compared.
void check_losses(LocalSite& local, LinkStart start, Callback<void> then);

}  // namespace starling::sites
