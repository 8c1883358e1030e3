#pragma once

#include <string>
#include <vector>

#include "sites/homes/source.hpp"
#include "sites/local/local_site.hpp"

namespace starling::sites {

/// A link that is about to start carrying writes.
struct LinkStart {
  homes::Source other;
  bool is_new{};         ///< it is being added, and not resumed
  bool pulls{};          ///< this site begins to pull
  bool serves{};         ///< the other one does
  bool is_for_other{};   ///< the other site's operator reads the report
  Duration scan_time{};  ///< of large clusters, only a sample is compared
};

inline constexpr const char* force_advice =
    "If you want that, repeat the command with --force. Otherwise first export the keys that you need";

struct LossReport {
  std::string objection{};  ///< the loss that the operator has to confirm, if there is one. It names no key
  std::string advice{};     ///< the sentences that follow it in a refusal
  std::vector<std::string> warnings{};

  std::string refusal() const { return objection + ". " + advice; }
};

/// Counts the plain values that the link would delete or replace, at its sink and at each site behind that: those that
/// a site has, and that the link's source has seen but does not hold, or hides by a later overwrite. The copy at the
/// site before it stands in for a site that cannot be asked. Fails if the link's two ends cannot be compared, or if
/// the result depends on a site that does not answer at present.
void check_losses(LocalSite& local, LinkStart start, Callback<LossReport> then);

}  // namespace starling::sites
