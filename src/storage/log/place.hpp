#pragma once

#include <compare>
#include <cstdint>

#include "base/ids.hpp"

namespace starling::storage::log {

/// The location of an entry in the log. Empty if `size` is 0.
struct Place {
  std::uint32_t segment{};
  std::uint32_t offset{};
  std::uint32_t size{};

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
