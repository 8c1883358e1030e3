#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/time.hpp"
#include "wire/request.hpp"

/// The messages behind bucket.list: part of wire::Message.
namespace starling::wire {

inline constexpr std::size_t listed_buckets_max = 10'000;

/// Includes the bucket's atomic keys and items.
struct BucketSize {
  Bytes name;
  std::uint64_t keys{};
  std::uint64_t bytes{};
  std::uint64_t items{};  ///< among the keys
  friend bool operator==(const BucketSize&, const BucketSize&) = default;
};

/// Asks a node how much of each bucket is in the partitions that it serves reads of.
struct BucketSizesRequest {
  RequestId request;
  Duration ttl{};
  friend bool operator==(const BucketSizesRequest&, const BucketSizesRequest&) = default;
};
struct BucketSizesReply {
  RequestId request;
  std::optional<Error> error{};
  std::vector<BucketSize> buckets{};
  bool truncated{};  ///< smaller buckets are left out
  friend bool operator==(const BucketSizesReply&, const BucketSizesReply&) = default;
};

}  // namespace starling::wire
