#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "format/discarded_writes.hpp"
#include "format/key.hpp"
#include "sim/check/history.hpp"

namespace starling::sim {

/// The keys from this number on are those of ExpiryClients. Each set of them has one key of each use.
inline constexpr std::size_t first_expiry_key = 30'000;
enum KeyUse : std::uint8_t { overwritten, with_siblings, mixed_use, key_uses };
static_assert(first_expiry_key % key_uses == 0);

inline constexpr BytesView latest_bucket = "latest";

/// The keys from this number on are items, with the same uses. Each bucket has one collection.
inline constexpr std::size_t first_item_key = 60'000;
static_assert(first_item_key % key_uses == 0);
constexpr bool is_item(std::size_t key) { return key >= first_item_key; }

/// Sort keys are all strings of these bytes, shortest first. So many are prefixes of others, and later ones sort
/// between earlier ones.
inline constexpr BytesView sort_key_bytes{"\0m\xff", 3};

inline Bytes sort_key_of(std::size_t key) {
  Bytes name;
  for (std::size_t rest = key - first_item_key + 1; rest > 0; rest = (rest - 1) / sort_key_bytes.size())
    name.insert(name.begin(), sort_key_bytes[(rest - 1) % sort_key_bytes.size()]);
  return name;
}

/// Returns the plain key or item that has this number in a history.
inline ring::Key plain_key(std::size_t key) {
  const BytesView bucket = key < first_expiry_key ? "" : key % key_uses == overwritten ? latest_bucket : "expiring";
  if (is_item(key)) return *ring::Key::make_item(bucket, "collection", sort_key_of(key));
  return *ring::Key::make(bucket, History::key_name(key));
}

/// Returns the number that a key has in a history, if it has one.
inline std::optional<std::size_t> number_of(const ring::Key& key) {
  if (key.kind != ring::KeyKind::item) return History::key_of(key.key());
  std::size_t place = 0;
  for (const char byte : key.key()) place = place * sort_key_bytes.size() + sort_key_bytes.find(byte) + 1;
  const std::size_t number = first_item_key + place - 1;
  return plain_key(number).bytes == key.bytes ? std::optional(number) : std::nullopt;
}

/// Returns whether a site has stored the key to keep a write of some atomic key or item of a history.
inline bool keeps_discarded_write(const ring::Key& key) {
  if (key.bucket() != format::discarded_bucket || key.collection() != format::discarded_collection) return false;
  BytesView name = key.key().substr(0, key.key().rfind('@'));
  name = name.substr(0, name.rfind('#'));  // the hash of an item
  name.remove_prefix(name.rfind('/') + 1);
  return History::key_of(name).has_value();
}

inline std::set<std::size_t> first_keys(std::size_t count) {
  std::set<std::size_t> keys;
  while (keys.size() < count) keys.insert(keys.size());
  return keys;
}

}  // namespace starling::sim
