#include "health/report/collections.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace starling::health {

namespace {

constexpr std::uint64_t excessive_percent = 25;
constexpr std::size_t listed_collections_max = 10;

/// Returns the percentage that a collection takes of the scarcer resource of a node, and the name of that.
std::pair<std::uint64_t, std::string_view> load_of(const storage::CollectionSize& size, const wire::Usage& usage) {
  const auto percent = [](std::uint64_t part, std::uint64_t whole) { return whole == 0 ? 0 : 100 * part / whole; };
  // Names take index entries too.
  const std::uint64_t entries_percent = percent(usage.index_entries, usage.keys + usage.tombstones + usage.hints);
  const std::uint64_t index = percent(std::max(size.items, size.items * entries_percent / 100), usage.index_capacity);
  const std::uint64_t disk = usage.disk_free_bytes ? percent(size.bytes, usage.data_bytes + *usage.disk_free_bytes) : 0;
  return {std::max(index, disk), index > disk ? "index memory" : "disk"};
}

}  // namespace

std::vector<port::LargeCollection> largest_collections(const ring::Ring& ring,
                                                       const std::vector<port::MemberInfo>& members) {
  std::map<Token, port::LargeCollection> found;
  std::map<Token, std::uint64_t> highest_percent;
  for (const port::MemberInfo& member : members) {
    if (!member.usage) continue;
    for (const storage::CollectionSize& size : member.usage->collections) {
      if (!ring.owns(member.update.node, ring.partition_of(size.token))) continue;
      port::LargeCollection& one = found[size.token];
      one = {size.bucket, size.name, std::max(one.items, size.items), std::max(one.bytes, size.bytes), one.excess};
      const auto [percent, resource] = load_of(size, *member.usage);
      if (percent < excessive_percent || percent <= highest_percent[size.token]) continue;
      highest_percent[size.token] = percent;
      one.excess = fmt::format("{} % of the {} of node '{}'", percent, resource, member.update.name);
    }
  }
  std::multimap<std::uint64_t, const port::LargeCollection*, std::greater<>> by_bytes;
  for (const auto& [token, one] : found) by_bytes.emplace(one.bytes, &one);
  std::vector<port::LargeCollection> largest;
  for (const auto& [bytes, one] : by_bytes)
    if (largest.size() < listed_collections_max || !one->excess.empty()) largest.push_back(*one);
  return largest;
}

}  // namespace starling::health
