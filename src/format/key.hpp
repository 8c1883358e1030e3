#pragma once

#include <compare>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "format/item.hpp"
#include "format/reserved_bucket.hpp"

namespace starling::ring {

inline constexpr std::size_t key_bytes_max = 4096;
inline constexpr std::size_t bucket_bytes_max = 255;

struct KeyNames {
  BytesView bucket, key;
};
/// Returns the joined form of the names (Key::bytes), unchecked. For a prefix of a key it returns a prefix.
inline Bytes join_names(BytesView bucket, BytesView key) {
  Bytes bytes;
  bytes.reserve(bucket.size() + 1 + key.size());
  bytes.append(bucket).push_back('\0');
  bytes.append(key);
  return bytes;
}
/// Returns the joined form of an atomic key, likewise.
inline Bytes join_atomic_names(BytesView bucket, BytesView key) {
  Bytes bytes = join_names(reserved_bucket, atomic_prefix);
  bytes.reserve(bytes.size() + bucket.size() + 1 + key.size());
  bytes.append(bucket).push_back('\0');
  bytes.append(key);
  return bytes;
}
/// Undoes join_names(). Without a separator, the key is empty.
inline KeyNames split_names(BytesView joined) {
  const std::size_t end = joined.find('\0');
  return {joined.substr(0, end), end == BytesView::npos ? BytesView() : joined.substr(end + 1)};
}

/// Returns the prefix that all keys of this key's space share. A key space holds a bucket's ordinary keys, its atomic
/// keys, its items, or one other kind of reserved key. Returns nothing for a prefix too short to name one.
inline BytesView key_space_of(BytesView key) {
  constexpr std::size_t kind_end = reserved_bucket.size() + 2;
  const KeyKind kind = classify(key);
  if (!holds_plain_values(kind) && !is_register(kind)) return key.substr(0, key.size() < kind_end ? 0 : kind_end);
  const std::size_t separator = key.find('\0', kind == KeyKind::client ? 0 : kind_end);
  return key.substr(0, separator == BytesView::npos ? 0 : separator + 1);
}

/// A key of a bucket and its place in the hash space, computed once where a request enters.
/// `bytes` is bucket, 0, key: ordered by bucket first; a bucket has no zero byte, a key may.
struct Key {
  Bytes bytes;
  Token token;
  KeyKind kind = classify(bytes);

  /// `invalid` with the bound in words for an empty or oversized key or bucket, or a 0 in the bucket.
  static Result<Key> make(BytesView bucket, BytesView key);
  /// Returns the key of that name in the bucket's atomic key space. Fails like make().
  static Result<Key> make_atomic(BytesView bucket, BytesView key);
  /// Returns the key of an item. Fails like make(); the two names share the bytes of one key.
  static Result<Key> make_item(BytesView bucket, BytesView collection, BytesView sort_key);
  /// From the joined form, as stored or received: `malformed` where make() would have refused.
  static Result<Key> from_bytes(Bytes bytes);

  /// Both return the names that the client gave, also for an atomic key. An item's key() is its sort key.
  BytesView bucket() const;
  BytesView key() const;
  /// Returns the name of an item's collection, and nothing for other keys.
  BytesView collection() const;
  /// Returns the key that this item has in a bucket with atomic items.
  Key atomic_item() const;

  friend auto operator<=>(const Key& a, const Key& b) {
    if (auto order = a.token <=> b.token; order != 0) return order;
    return a.bytes <=> b.bytes;
  }
  friend bool operator==(const Key& a, const Key& b) { return a.token == b.token && a.bytes == b.bytes; }
};

/// Returns whether a delete has to write this key before it can free any space.
inline bool precedes_delete(const Key& key) {
  return key.kind == KeyKind::upload_entry ||
         (key.kind == KeyKind::internal && key.key().starts_with(delete_record_prefix));
}

}  // namespace starling::ring
