#include "storage/recent_changes.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/prefetch.hpp"

namespace starling::storage {

void RecentChanges::add(Token token, std::uint64_t sum, std::uint64_t live) {
  constexpr std::uint64_t values_per_group = 96;
  constexpr std::uint64_t groups_min = 4;
  constexpr std::uint64_t groups_max = 16'384;
  if (const auto wanted = std::clamp(live / values_per_group, groups_min, groups_max); wanted > groups_.size()) {
    const auto known = list();
    groups_.assign(std::bit_ceil(wanted), {});
    std::for_each(known.rbegin(), known.rend(), [this](format::RecentChange change) { insert(change); });
  }
  insert(format::RecentChange::of(token, sum));
}

void RecentChanges::expect(Token token) const {
  if (!groups_.empty()) prefetch(&groups_[token.value >> format::RecentChange::sum_bits & (groups_.size() - 1)], 1);
}

void RecentChanges::insert(format::RecentChange change) {
  const std::uint64_t row = change.bits >> format::RecentChange::sum_bits;
  for (format::RecentChange& entry : groups_[row & (groups_.size() - 1)]) {
    std::swap(entry, change);
    if (change.bits >> format::RecentChange::sum_bits == row) break;
  }
}

std::vector<format::RecentChange> RecentChanges::list() const {
  std::vector<format::RecentChange> changes;
  changes.reserve(groups_.size() * Group().size());
  for (const Group& group : groups_)
    for (const format::RecentChange change : group)
      if (change.bits != 0) changes.push_back(change);
  return changes;
}

}  // namespace starling::storage
