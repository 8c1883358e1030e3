#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "coordinator/watch_position.hpp"
#include "ring/policy.hpp"

namespace starling::feed {

using coordinator::WatchPosition;

/// Notices when a bucket's rule for conflicts changes, which alters the visible values without a write. Only buckets
/// in which the reader has met a conflict matter, so declaring a new bucket rarely makes it start again.
struct ConflictRules {
  /// Returns the hashes of the buckets in which the latest write wins.
  static std::vector<std::uint64_t> latest_buckets(const ring::Policy& policy);

  void add_conflict(BytesView bucket);
  /// Returns the digest of those of the latest_buckets() that matter.
  std::uint64_t digest_of(const std::vector<std::uint64_t>& latest) const;

  std::uint64_t buckets{};  ///< a Bloom filter
  std::uint64_t digest{};   ///< of the rules under which their keys were delivered
};

/// How far a reader has followed the feed: each partition is watched like a range of items.
struct Position {
  std::vector<WatchPosition> partitions;
  std::uint32_t first{};         ///< the index of the partition that is served first next time
  std::uint64_t delivered_ms{};  ///< when the reader last had all writes, or was still loading
  ConflictRules rules{};
};

/// Returns the bytes that a reader carries. They are encrypted, because they may name keys that it must not read.
/// `scope` names the cluster and the part of it that the position is for.
Bytes encode(const Position& position, BytesView scope, const Secret& secret);
/// Fails with `invalid` unless encode() has made the bytes for this scope.
Result<Position> decode(BytesView bytes, BytesView scope, const Secret& secret,
                        const coordinator::KnownBaselines& known = {});

/// Returns the error that tells a reader to start again.
Error expired(std::string_view cause);

}  // namespace starling::feed
