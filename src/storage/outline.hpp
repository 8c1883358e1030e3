#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "causal/object.hpp"

/// Inspects encoded rows without touching their values. Nothing here verifies a row's checksum.
namespace starling::storage {

/// A row up to this size is cheaper to read whole than in pieces.
inline constexpr std::size_t small_row_bytes = 2048;
/// Holds the head of nearly every row or sibling.
inline constexpr std::size_t row_piece_bytes = 512;

/// Returns a part of a row, valid until the next call, or nothing if it cannot be read.
using ReadPiece = std::function<BytesView(std::size_t offset, std::size_t size)>;

/// Returns the row's outline: a valid row whose values are empty (Scan::names_only). Returns nothing if the row is
/// malformed or unreadable.
std::optional<Bytes> outline_of(Token token, BytesView key, std::size_t row_bytes, const ReadPiece& read);
std::optional<Bytes> outline_of(Token token, BytesView key, BytesView row);

struct RowContent {
  bool live{};                  ///< it has a value, which may have expired
  std::uint64_t chunk_bytes{};  ///< the size of the large values whose manifests it holds
};
/// Returns what a row adds to its bucket. A malformed row adds nothing.
RowContent content_of(BytesView key, BytesView row);
RowContent content_of(BytesView key, const causal::Object& row);

}  // namespace starling::storage
