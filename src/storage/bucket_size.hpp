#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "base/ids.hpp"

namespace starling::storage {

/// The live rows of a bucket's ordinary keys, atomic keys or items on one node. An expired key counts until it is
/// swept.
struct BucketSize {
  Bytes bucket;
  bool atomic{};
  std::uint64_t keys{};
  std::uint64_t bytes{};  ///< of keys and rows as stored; a large value counts in full with its manifest
  bool items{};

  friend bool operator==(const BucketSize&, const BucketSize&) = default;
};

/// The estimated live rows of a collection on one node.
struct CollectionSize {
  Bytes bucket;
  Bytes name;   ///< a long one is shortened
  Token token;  ///< of its prefix, which identifies it and its partition
  std::uint64_t items{};
  std::uint64_t bytes{};

  friend bool operator==(const CollectionSize&, const CollectionSize&) = default;
};

}  // namespace starling::storage
