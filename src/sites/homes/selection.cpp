#include "sites/homes/selection.hpp"

#include <algorithm>

#include "base/hash.hpp"

namespace starling::sites::homes {

Selection::Selection(const ring::Homes& homes, ClusterId site) {
  const auto selected = [site](ring::Home home) {
    home.moving = false;
    return home.site == site ? home : ring::Home();
  };
  homes_.others = selected(homes.others);
  for (const auto& [bucket, home] : homes.buckets) homes_.set(bucket, selected(home));
}

bool Selection::is_within(const Selection& other) const {
  const auto is_kept = [](ring::Home own, ring::Home theirs) { return own == ring::Home() || own == theirs; };
  const auto keeps_bucket = [&](const auto& entry) {
    return is_kept(homes_.of(entry.first), other.homes_.of(entry.first));
  };
  return is_kept(homes_.others, other.homes_.others) && std::ranges::all_of(homes_.buckets, keeps_bucket) &&
         std::ranges::all_of(other.homes_.buckets, keeps_bucket);
}

wire::ChangeFilter Selection::filter() const {
  wire::ChangeFilter filter{.registers_only = true, .only_listed = homes_.others == ring::Home()};
  for (const auto& [bucket, home] : homes_.buckets)
    if (contains(bucket) == filter.only_listed) filter.buckets.push_back(bucket);
  return filter;
}

std::uint64_t Selection::hash() const { return hash64(ring::encode(homes_)); }

}  // namespace starling::sites::homes
