#pragma once

#include <compare>
#include <cstdint>

#include "base/ids.hpp"

namespace starling::storage::log {

/// A byte position in the log.
struct Position {
  std::uint32_t segment{};
  std::uint32_t offset{};

  friend auto operator<=>(const Position&, const Position&) = default;
};

/// The location of an entry in the log. Empty if `size` is 0.
struct Place {
  std::uint32_t segment{};
  std::uint32_t offset{};
  std::uint32_t size{};

  Position begin() const { return {segment, offset}; }
  std::uint64_t end() const { return std::uint64_t{offset} + size; }
  explicit operator bool() const { return size != 0; }
  friend bool operator==(const Place&, const Place&) = default;
};

/// Identifies a key in an index: its token, and an ordinal that separates keys with the same token.
///
/// Recovery matches entries by this id without reading keys. Ordinals are reused; the later entry wins.
struct SlotId {
  Token token;
  std::uint32_t ordinal{};

  friend auto operator<=>(const SlotId&, const SlotId&) = default;
};

}  // namespace starling::storage::log
