#include "client/cluster_view.hpp"

#include <algorithm>

#include "base/hash.hpp"
#include "ring/reserved_bucket.hpp"

namespace starling::client {

bool ClusterView::learn(api::RingInfo ring) {
  bool usable = std::ranges::all_of(ring.assignment, [&](const std::vector<std::uint32_t>& list) {
    return std::ranges::all_of(list, [&](std::uint32_t member) { return member < ring.members.size(); });
  });
  if (!usable || ring.epoch < ring_.epoch) return false;
  for (std::vector<std::uint32_t>& list : ring.assignment) {
    auto fast_end = list.begin();
    for (auto member = list.begin(); member != list.end(); ++member)
      if (!ring.members[*member].slow_disk) std::rotate(fast_end++, member, member + 1);
  }
  const bool changed = ring.assignment != ring_.assignment;
  ring_ = std::move(ring);
  return changed;
}

std::span<const std::uint32_t> ClusterView::replicas_of(Token token) const {
  if (!known()) return {};
  return ring_.assignment[partition_of(token, ring_.assignment.size())];
}

Token token_of(std::string_view bucket, std::string_view key) {
  thread_local Bytes joined;  // for every request: its memory is taken once
  joined.assign(bucket).append(1, '\0').append(key);
  return {hash64(joined)};
}

Token atomic_token_of(std::string_view bucket, std::string_view key) {
  return token_of(ring::reserved_bucket, Bytes(ring::atomic_prefix).append(bucket).append(1, '\0').append(key));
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
