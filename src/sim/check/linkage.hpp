#pragma once

#include <set>
#include <utility>
#include <vector>

#include "sim/check/exemptions.hpp"
#include "sim/check/history.hpp"

namespace starling::sim {

/// The direction in which a link carries writes.
struct Route {
  SiteIndex from{};
  SiteIndex to{};
  friend auto operator<=>(const Route&, const Route&) = default;
};

/// What happened between the sites of a run, as far as an operator could tell.
struct Linkage {
  struct Period {
    Route route;
    Instant since;
    Instant until = unbounded;
  };
  /// At `until`, all disks of a site returned to their state of `since`.
  struct Rollback {
    SiteIndex site{};
    Instant since;
    Instant until;
  };

  /// Returns the first moment at which `route.to` can know of an event at `route.from`, or `unbounded`. The news may
  /// pass through other sites.
  Instant earliest_arrival(Route route, Instant event) const;
  bool leads(Route route) const { return earliest_arrival(route, {}) != unbounded; }
  /// Returns whether expiry at `route.to` waited for the touches of `route.from` throughout this interval.
  bool is_awaited(Route route, Instant since, Instant until) const;
  /// Returns whether the route was a link throughout this interval, and not suspended.
  bool is_pulled(Route route, Instant since, Instant until) const;
  /// Returns when each link has completed a wait that began after the event, or `unbounded`.
  Instant exchanged_by(Instant event) const;
  /// Returns whether a rollback may have taken the write from its site by then.
  bool may_be_undone(const Op& write, Instant by, Exemptions allowed) const;

  std::set<Route> links{};
  std::vector<Period> cuts{};     ///< nothing arrived; ordered by their start
  std::vector<Period> waits{};    ///< `link wait` ran, and succeeded; ordered by their end
  std::vector<Period> awaited{};  ///< all nodes of the sink had the link
  std::vector<Period> pulled{};   ///< and none had it suspended
  std::vector<Rollback> rollbacks{};
};

}  // namespace starling::sim
