#include "sim/check/linkage.hpp"

#include <algorithm>
#include <array>

namespace starling::sim {

Instant Linkage::earliest_arrival(Route route, Instant event) const {
  if (route.from == route.to) return event;
  std::array<Instant, sites_max> known{};
  known.fill(unbounded);
  known.at(route.from) = event;
  for (std::size_t hop = 1; hop < sites_max; ++hop) {
    for (const Route link : links) {
      Instant at = known.at(link.from);
      for (const Period& cut : cuts)
        if (cut.route == link && cut.since < at) at = std::max(at, cut.until);
      known.at(link.to) = std::min(known.at(link.to), at);
    }
  }
  return known.at(route.to);
}

bool Linkage::is_pulled(Route route, Instant since, Instant until) const {
  return std::ranges::any_of(
      pulled, [&](const Period& one) { return one.route == route && one.since <= since && until <= one.until; });
}

bool Linkage::is_awaited(Route route, Instant since, Instant until) const {
  constexpr Duration report_delay_max = 10s;
  const auto exists = [&](Route link, Instant from) {
    return std::ranges::any_of(
        awaited, [&](const Period& one) { return one.route == link && one.since <= from && until <= one.until; });
  };
  return exists(route, since) ||
         std::ranges::all_of(links, [&](Route link) { return exists(link, since - report_delay_max); });
}

Instant Linkage::exchanged_by(Instant event) const {
  Instant last = event;
  for (const Route link : links) {
    const auto wait =
        std::ranges::find_if(waits, [&](const Period& one) { return one.route == link && one.since > event; });
    last = std::max(last, wait == waits.end() ? unbounded : wait->until);
  }
  return last;
}

bool Linkage::may_be_undone(const Op& write, Instant by, Exemptions allowed) const {
  return allowed.has(Exemption::site_rollback) && std::ranges::any_of(rollbacks, [&](const Rollback& one) {
           return one.site == write.site && write.ended >= one.since && write.began <= one.until && one.until <= by;
         });
}

}  // namespace starling::sim
