#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

namespace starling::gateway {

/// Returns the time until all values of a key have expired, or 0 if one never does.
inline std::uint64_t ttl_of_key(std::span<const std::uint64_t> ttls_ms) {
  return ttls_ms.empty() || std::ranges::min(ttls_ms) == 0 ? 0 : std::ranges::max(ttls_ms);
}

}  // namespace starling::gateway
