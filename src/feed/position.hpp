#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "coordinator/watch_position.hpp"
#include "port/changes.hpp"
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

/// How far a reader has followed the feed: each partition of its share is watched like a range of items.
///
/// The bytes that a reader carries are encrypted, because they may name keys that it must not read. They have one of
/// two forms. That of 0.6.0 is one box. The later one is a chain of *segments*: the first has all partitions, and each
/// further one only those that have changed. A reader can thus append what is new, instead of receiving it all again.
/// The size of a segment is a multiple of three, so that it can also append the base64.
struct Position {
  /// What the last encode_segment() or decode() has left.
  struct Encoded {
    std::vector<Bytes> partitions{};
    std::vector<std::uint32_t> outdated{};  ///< the indexes of those that may have changed since
    Mac token{};                            ///< names the last segment, and so the chain
    std::size_t spare_bytes{};              ///< so many may be appended: in all as many as the first segment has
  };

  /// Keeps only the partitions of a share that this one includes.
  void narrow(const port::FeedShare& part, std::uint32_t partitions_of_ring);

  std::vector<WatchPosition> partitions;
  std::uint32_t first{};         ///< the index of the partition that is served first next time
  std::uint64_t delivered_ms{};  ///< when the reader last had all writes, or was still loading
  ConflictRules rules{};
  port::FeedShare share{};
  Encoded encoded{};
};

/// Seals and opens the positions of one cluster and one part of it, such as a bucket.
class PositionCodec {
 public:
  struct Segment {
    Bytes bytes;
    bool appends{};  ///< otherwise it begins a chain
  };

  PositionCodec(BytesView scope, const Secret& secret);

  /// Returns the form of 0.6.0, which has no share.
  Bytes encode(const Position& position) const;
  Segment encode_segment(Position& position, bool may_append) const;
  /// Fails with `invalid` unless the bytes were made for this scope.
  Result<Position> decode(BytesView bytes, const coordinator::KnownBaselines& known = {}) const;
  /// Returns Position::Encoded::token of a chain that ends with this segment.
  Mac token_of(BytesView segment) const { return mac_of(key_, segment); }

 private:
  Secret key_after(const Mac& token) const;
  /// Fills all but `partitions`. Returns false if the bytes are no chain of this scope.
  bool read_segments(BytesView bytes, Position& position) const;

  Secret key_;
};

/// Returns the error that tells a reader to start again.
Error expired(std::string_view cause);

}  // namespace starling::feed
