#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/hash.hpp"
#include "base/ids.hpp"
#include "format/reserved_bucket.hpp"

/// The keys of the items of sorted collections. An item's key is its *collection prefix* followed by its sort key, so
/// the items of a collection are adjacent in byte order. The prefix is: reserved bucket, 0, `item_prefix`, bucket, 0,
/// the length of the collection's name (two bytes, big endian), and that name. Atomic items have
/// `atomic_item_prefix` instead.
namespace starling::ring {

/// The items of a collection share so many upper bits of their tokens, which puts them into one partition.
inline constexpr int collection_token_bits = 12;

/// Returns the prefix of all items of a bucket.
inline Bytes item_space(BytesView bucket) {
  Bytes bytes(reserved_bucket);
  bytes.append(1, '\0').append(item_prefix).append(bucket).push_back('\0');
  return bytes;
}

/// Does not check the names.
inline Bytes collection_prefix(BytesView bucket, BytesView collection) {
  Bytes bytes = item_space(bucket);
  bytes.append({static_cast<char>(collection.size() >> 8), static_cast<char>(collection.size())}).append(collection);
  return bytes;
}

/// Turns an item's key, a collection prefix or an item space into that of atomic items, or of plain ones.
inline Bytes with_item_kind(Bytes key, bool atomic) {
  key.at(reserved_bucket.size() + 1) = (atomic ? atomic_item_prefix : item_prefix).front();
  return key;
}

struct ItemNames {
  BytesView bucket, collection, sort_key;
  BytesView prefix;  ///< all but the sort key
};
/// Splits an item's key or a collection prefix. Returns nothing for other bytes.
inline std::optional<ItemNames> split_item(BytesView key) {
  constexpr std::size_t bucket_at = reserved_bucket.size() + 1 + item_prefix.size();
  const std::size_t zero = is_item(classify(key)) ? key.find('\0', bucket_at) : BytesView::npos;
  if (zero == BytesView::npos || key.size() < zero + 3) return std::nullopt;
  const std::size_t length = static_cast<std::uint8_t>(key[zero + 1]) * 256U + static_cast<std::uint8_t>(key[zero + 2]);
  const std::size_t end = zero + 3 + length;
  if (key.size() < end) return std::nullopt;
  return ItemNames{key.substr(bucket_at, zero - bucket_at), key.substr(zero + 3, length), key.substr(end),
                   key.substr(0, end)};
}

/// Returns the token of an item, given any token of its collection.
inline Token item_token(Token collection, BytesView key) {
  constexpr std::uint64_t own_bits = UINT64_MAX >> collection_token_bits;
  return {(collection.value & ~own_bits) | (hash64(key) & own_bits)};
}

/// Returns the token of an encoded key of any kind. That of a collection prefix is in the collection's partition.
inline Token token_of(BytesView key) {
  const auto item = split_item(key);
  if (!item) return {hash64(key)};
  // Clients find a collection's replicas without knowing whether its items are atomic.
  const std::uint64_t collection =
      classify(key) == KeyKind::item ? hash64(item->prefix) : hash64(with_item_kind(Bytes(item->prefix), false));
  return item_token({collection}, key);
}

/// A range of one collection's sort keys, and the direction in which to visit it.
struct ItemRange {
  Bytes collection;  ///< its prefix
  Bytes start{};     ///< the lower bound, inclusive
  Bytes end{};       ///< the upper bound, exclusive; empty: none
  bool reverse{};

  bool contains(BytesView sort_key) const { return start <= sort_key && (end.empty() || sort_key < end); }
  bool contains_key(BytesView key) const {
    return key.starts_with(collection) && contains(key.substr(collection.size()));
  }
  bool empty() const { return !contains(start); }
  /// Returns the hash that names the range in signals.
  std::uint64_t id() const { return hash_words(hash64(collection), hash64(start), hash64(end)) | 1; }

  /// Narrows the range to the sort keys that begin with `prefix`.
  void keep_prefix(BytesView prefix) {
    raise_start(prefix);
    Bytes next(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
    if (next.empty()) return;
    next.back() = static_cast<char>(static_cast<std::uint8_t>(next.back()) + 1);
    lower_end(next);
  }
  /// Narrows the range to the sort keys that are visited after this one.
  void keep_after(BytesView sort_key) { reverse ? lower_end(sort_key) : raise_start(Bytes(sort_key) + '\0'); }
  /// Narrows the range to this sort key and those that are visited before it.
  void keep_through(BytesView sort_key) { reverse ? raise_start(sort_key) : lower_end(Bytes(sort_key) + '\0'); }

  friend bool operator==(const ItemRange&, const ItemRange&) = default;

 private:
  void raise_start(BytesView bound) {
    if (start < bound) start = bound;
  }
  void lower_end(BytesView bound) {
    if (end.empty() || bound < end) end = bound;
  }
};

}  // namespace starling::ring
