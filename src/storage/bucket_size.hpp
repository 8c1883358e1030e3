#pragma once

#include <cstdint>

#include "base/bytes.hpp"

namespace starling::storage {

/// The live rows of a bucket's ordinary or atomic keys on one node. An expired key counts until it is swept.
struct BucketSize {
  Bytes bucket;
  bool atomic{};
  std::uint64_t keys{};
  std::uint64_t bytes{};  ///< of keys and rows as stored; a large value counts in full with its manifest

  friend bool operator==(const BucketSize&, const BucketSize&) = default;
};

}  // namespace starling::storage
