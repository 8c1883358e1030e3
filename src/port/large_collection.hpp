#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.hpp"

namespace starling::port {

/// One of the cluster's largest collections in a status, with the estimated size of one copy.
struct LargeCollection {
  Bytes bucket;
  Bytes name;  ///< empty: hidden from the caller
  std::uint64_t items{};
  std::uint64_t bytes{};
  std::string excess{};  ///< such as "30 % of the disk of node 'n2'"; empty unless it is too large for a node

  /// Returns the warning of a collection with an excess, or nothing.
  std::string warning() const;
};

}  // namespace starling::port
