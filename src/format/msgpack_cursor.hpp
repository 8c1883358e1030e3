#pragma once

#include <bit>
#include <cstdint>
#include <cstring>

#include "base/bytes.hpp"
#include "base/ensure.hpp"

namespace starling::wire {

/// Writes MessagePack, in its shortest form, to memory that the caller has reserved. Each function returns the cursor
/// behind its output. A cursor that is passed by value stays in a register; any byte written could alias a member.
struct [[nodiscard]] Cursor {
  /// The most that a value takes besides its bytes or items.
  static constexpr std::size_t head_bytes_max = 9;

  char* at{};

  Cursor nil() const { return byte(0xc0); }
  Cursor boolean(bool value) const { return byte(0xc2U + value); }
  Cursor natural(std::uint64_t value) const { return value < 0x80 ? byte(value) : wide_natural(*this, value); }
  Cursor array(std::uint32_t items) const { return items < 16 ? byte(0x90 | items) : wide_count(0xdc, items); }
  Cursor map(std::uint32_t entries) const { return entries < 16 ? byte(0x80 | entries) : wide_count(0xde, entries); }
  Cursor bin(BytesView bytes) const { return bin_head(bytes.size()).raw(bytes); }

  Cursor bin_head(std::size_t size) const { return length(0xc4, size); }
  Cursor str_head(std::size_t size) const { return size < 32 ? byte(0xa0 | size) : length(0xd9, size); }
  Cursor raw(BytesView bytes) const {
    char* const end = at + bytes.size();
    if (!bytes.empty()) std::memcpy(at, bytes.data(), bytes.size());
    return {end};
  }
  template <class Uint>
  Cursor big_endian(Uint value) const {
    if constexpr (std::endian::native == std::endian::little) value = std::byteswap(value);
    return {static_cast<char*>(std::memcpy(at, &value, sizeof value)) + sizeof value};
  }

 private:
  Cursor byte(std::uint64_t value) const { return big_endian(static_cast<std::uint8_t>(value)); }

  /// These two take the marker of the narrowest form. The wider forms have the next markers.
  Cursor wide_count(unsigned marker, std::uint32_t count) const {
    if (count <= UINT16_MAX) return byte(marker).big_endian(static_cast<std::uint16_t>(count));
    return byte(marker + 1).big_endian(count);
  }
  Cursor length(unsigned marker, std::uint64_t size) const {
    if (size <= UINT8_MAX) return byte(marker).byte(size);
    ensure(size <= UINT32_MAX, "a MessagePack bin or str has at most 2^32 - 1 bytes");
    return wide_count(marker + 1, static_cast<std::uint32_t>(size));
  }

  [[gnu::noinline, gnu::flatten]] static Cursor wide_natural(Cursor to, std::uint64_t value) {
    return value > UINT32_MAX ? to.byte(0xcf).big_endian(value) : to.length(0xcc, value);
  }
};

}  // namespace starling::wire
