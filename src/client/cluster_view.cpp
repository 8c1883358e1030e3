#include "client/cluster_view.hpp"

#include <algorithm>
#include <set>

#include "base/hash.hpp"
#include "format/key.hpp"

namespace starling::client {
namespace {

/// Partitions each list stably.
void move_to_front(std::vector<std::vector<std::uint32_t>>& lists, auto is_preferred) {
  for (std::vector<std::uint32_t>& list : lists) {
    auto preferred_end = list.begin();
    for (auto member = list.begin(); member != list.end(); ++member)
      if (is_preferred(*member)) std::rotate(preferred_end++, member, member + 1);
  }
}

}  // namespace

bool ClusterView::learn(api::RingInfo ring) {
  bool usable = std::ranges::all_of(ring.assignment, [&](const std::vector<std::uint32_t>& list) {
    return std::ranges::all_of(list, [&](std::uint32_t member) { return member < ring.members.size(); });
  });
  if (!usable || ring.epoch < ring_.epoch) return false;
  move_to_front(ring.assignment, [&](std::uint32_t member) { return !ring.members[member].slow_disk; });
  const bool changed = ring.assignment != ring_.assignment;
  ring_ = std::move(ring);
  if (has_zone()) near_first_ = ring_.assignment;
  move_to_front(near_first_, [this](std::uint32_t member) { return is_near(member); });
  return changed;
}

std::span<const std::uint32_t> ClusterView::replicas_of(Token token) const {
  if (!known()) return {};
  return ring_.assignment[partition_of(token, ring_.assignment.size())];
}

std::span<const std::uint32_t> ClusterView::near_replicas_of(Token token) const {
  if (!known() || !has_zone()) return replicas_of(token);
  return near_first_[partition_of(token, near_first_.size())];
}

bool ClusterView::is_near(std::uint32_t member) const {
  return has_zone() && ring_.members[member].zone == zone_ && !ring_.members[member].slow_disk;
}

std::string ClusterView::zone_warning() const {
  if (!known() || !has_zone()) return {};
  std::set<std::string> zones;
  for (const api::Member& member : ring_.members) zones.insert(member.zone);
  if (zones.contains(zone_)) return {};
  std::string names;
  for (const std::string& zone : zones) names += (names.empty() ? "" : ", ") + zone;
  return "no node is in the zone '" + zone_ + "', so no node is preferred: " +
         (names.empty() ? "the nodes have no node.zone" : "name one of " + names);
}

Token token_of(std::string_view bucket, std::string_view key) {
  thread_local Bytes joined;  // for every request: its memory is taken once
  joined.assign(bucket).append(1, '\0').append(key);
  return ring::token_of(joined);
}

Token atomic_token_of(std::string_view bucket, std::string_view key) {
  return {hash64(ring::join_atomic_names(bucket, key))};
}

Token collection_token_of(std::string_view bucket, std::string_view collection) {
  return ring::token_of(ring::collection_prefix(bucket, collection));
}

std::size_t partition_of(Token token, std::size_t partitions) {
  using Wide = unsigned __int128;
  return static_cast<std::size_t>((Wide{token.value} * partitions) >> 64);
}

Token token_within(std::size_t partition, std::size_t partitions) {
  using Wide = unsigned __int128;
  return {static_cast<std::uint64_t>(((Wide{partition} * 2 + 1) << 63) / partitions)};
}

}  // namespace starling::client
