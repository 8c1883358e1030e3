#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.hpp"

namespace starling::ring {

/// Holds atomic keys, the items of collections, the chunks of large values and the records of their uploads. Clients
/// cannot name it, and scans over all buckets skip it.
inline constexpr BytesView reserved_bucket{
    "\xff"
    "starling"};
inline constexpr BytesView chunk_prefix = "c";
inline constexpr BytesView entry_prefix = "u";
/// Precedes the bucket, a zero byte and the name of an atomic key.
inline constexpr BytesView atomic_prefix = "a";
/// Precedes the names of an item (item.hpp).
inline constexpr BytesView item_prefix = "s";
inline constexpr BytesView atomic_item_prefix = "t";
/// Precedes the records of idempotency keys. Those of deletes are told apart, because a full node still takes them.
inline constexpr BytesView idempotency_prefix = "k";
inline constexpr BytesView write_record_prefix = "kw";
inline constexpr BytesView delete_record_prefix = "kd";
/// Precedes the positions up to which a link has copied atomic keys.
inline constexpr BytesView copy_position_prefix = "p";

/// The size of every chunk of a value but the last.
inline constexpr std::size_t chunk_bytes = 256 * 1024;

enum class KeyKind : std::uint8_t {
  client,
  chunk,
  upload_entry,
  atomic,
  item,
  atomic_item,
  internal,  ///< any other key of the reserved bucket
};

/// Returns whether such a key holds a client's values with their siblings, deadlines and bucket defaults.
constexpr bool holds_plain_values(KeyKind kind) { return kind == KeyKind::client || kind == KeyKind::item; }
/// Returns whether such a key is written by Paxos.
constexpr bool is_register(KeyKind kind) { return kind == KeyKind::atomic || kind == KeyKind::atomic_item; }
/// Returns whether such a key belongs to a collection.
constexpr bool is_item(KeyKind kind) { return kind == KeyKind::item || kind == KeyKind::atomic_item; }

/// Classifies an encoded key (bucket, zero byte, key). A ring::Key carries the result.
constexpr KeyKind classify(BytesView key) {
  const std::size_t end = reserved_bucket.size();
  if (key.size() <= end || key[end] != '\0' || !key.starts_with(reserved_bucket)) return KeyKind::client;
  key.remove_prefix(end + 1);
  if (key.starts_with(chunk_prefix)) return KeyKind::chunk;
  if (key.starts_with(atomic_prefix)) return KeyKind::atomic;
  if (key.starts_with(item_prefix)) return KeyKind::item;
  if (key.starts_with(atomic_item_prefix)) return KeyKind::atomic_item;
  return key.starts_with(entry_prefix) ? KeyKind::upload_entry : KeyKind::internal;
}

}  // namespace starling::ring
