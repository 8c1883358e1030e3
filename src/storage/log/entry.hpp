#pragma once

#include <compare>
#include <cstdint>
#include <optional>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "causal/object.hpp"
#include "format/reserved_bucket.hpp"
#include "storage/log/place.hpp"

namespace starling::storage::log {

/// The tables that share a log. Part of the format: no number is changed or used again.
struct TableId {
  enum class Kind : std::uint8_t {
    rows = 1,
    states = 2,   ///< the token is the partition
    records = 3,  ///< the token is a hash of the name, which is the key
    hints = 4,    ///< one table for each node that is owed them
    own = 5,      ///< the number of the oldest segment
  };
  Kind kind{};
  NodeId target{};  ///< of hints

  friend auto operator<=>(const TableId&, const TableId&) = default;
};
inline constexpr TableId rows_table{.kind = TableId::Kind::rows};

/// A key's new row, or its erasure.
struct Entry {
  TableId table;
  SlotId id;
  bool erased{};  ///< then without a row, and without a key unless it is an item
  BytesView key;
  BytesView row;
  std::uint32_t outline_checksum{};  ///< as read; 0 for a small row, or one that an older release wrote

  bool is_item() const { return table == rows_table && ring::is_item(ring::classify(key)); }
};

/// Adds the entry to `to`, and returns the position of its key there. An `object` is encoded in place of the entry's
/// row.
std::size_t append_entry(Bytes& to, const Entry& entry, const causal::Object* object = nullptr);

/// Returns the size of the entry at the start of `bytes`, or 0.
std::size_t entry_size(BytesView bytes);

/// Decodes the entry at the start of `bytes` and advances past it. Key and row are views. Returns nothing if the entry
/// is missing or damaged.
std::optional<Entry> take_entry(BytesView& bytes);
/// Decodes an entry from its first bytes, unverified. Its row ends with them. Returns nothing if they lack the key.
std::optional<Entry> peek_entry(BytesView bytes);

/// Returns a checksum that is never 0.
std::uint32_t checksum_of_outline(BytesView outline);

}  // namespace starling::storage::log
