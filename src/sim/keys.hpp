#pragma once

#include <cstddef>
#include <set>

#include "ring/key.hpp"
#include "sim/check/history.hpp"

namespace starling::sim {

/// The keys from this number on are those of ExpiryClients. Each set of them has one key of each use.
inline constexpr std::size_t first_expiry_key = 30'000;
enum KeyUse : std::uint8_t { overwritten, with_siblings, mixed_use, key_uses };
static_assert(first_expiry_key % key_uses == 0);

inline constexpr BytesView latest_bucket = "latest";

/// Returns the plain key that has this number in a history.
inline ring::Key plain_key(std::size_t key) {
  const BytesView bucket = key < first_expiry_key ? "" : key % key_uses == overwritten ? latest_bucket : "expiring";
  return *ring::Key::make(bucket, History::key_name(key));
}

inline std::set<std::size_t> first_keys(std::size_t count) {
  std::set<std::size_t> keys;
  while (keys.size() < count) keys.insert(keys.size());
  return keys;
}

}  // namespace starling::sim
