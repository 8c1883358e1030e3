#include "sites/homes/moves.hpp"

#include <algorithm>
#include <functional>

namespace starling::sites::homes {

namespace {

/// Returns the homes after `change` has replaced those of the listed buckets that are at `site`.
ring::Homes with_changed(const ring::Homes& homes, const std::vector<Bytes>& buckets, ClusterId site,
                         const std::function<ring::Home(ring::Home)>& change) {
  const auto changed = [&](ring::Home home) { return home.site == site ? change(home) : home; };
  ring::Homes result{.others = buckets.empty() ? changed(homes.others) : homes.others,
                     .version_floor = homes.version_floor};
  for (const auto& [bucket, home] : homes.buckets) result.set(bucket, buckets.empty() ? changed(home) : home);
  for (const Bytes& bucket : buckets) result.set(bucket, changed(homes.of(bucket)));
  return result;
}

}  // namespace

ring::Homes with_stopped(const ring::Homes& homes, const std::vector<Bytes>& buckets, ClusterId site) {
  return with_changed(homes, buckets, site, [](ring::Home home) {
    home.moving = true;
    return home;
  });
}

ring::Homes with_handover(const ring::Homes& homes, const std::vector<Bytes>& buckets, ClusterId from, ClusterId to) {
  const ring::Home next = homes.handover_to(to);
  return with_changed(homes, buckets, from, [&](ring::Home home) { return home.is_open_at(to) ? home : next; });
}

ring::Homes with_failover(const ring::Homes& homes, const std::vector<Bytes>& buckets, ClusterId from,
                          ring::Home next) {
  const ring::Homes taken = with_changed(homes, buckets, from, [&](ring::Home) { return next; });
  return with_changed(taken, buckets, next.site, [&](ring::Home home) { return home.moving ? home : next; });
}

ring::Homes with_floor(ring::Homes homes, std::uint64_t version) {
  homes.version_floor = std::clamp(version, homes.version_floor, ring::version_floor_max);
  return homes;
}

std::vector<ring::Home> homes_of(const ring::Homes& homes, const std::vector<Bytes>& buckets) {
  std::vector<ring::Home> found;
  for (const Bytes& bucket : buckets) found.push_back(homes.of(bucket));
  if (!buckets.empty()) return found;
  found.push_back(homes.others);
  for (const auto& [bucket, home] : homes.buckets) found.push_back(home);
  return found;
}

bool is_moving_at(const ring::Homes& homes, ClusterId site) {
  return std::ranges::any_of(homes_of(homes, {}),
                             [&](const ring::Home& home) { return home.site == site && home.moving; });
}

}  // namespace starling::sites::homes
