#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

#include "base/bytes.hpp"

namespace starling {

inline constexpr std::size_t varint_bytes_max = 10;

/// Its own inverse.
inline std::uint64_t little_endian(std::uint64_t value) {
  return std::endian::native == std::endian::little ? value : std::byteswap(value);
}

inline void store_fixed64(char* at, std::uint64_t value) {
  value = little_endian(value);
  std::memcpy(at, &value, sizeof value);
}

inline std::size_t varint_size(std::uint64_t value) {
  return value < 0x80 ? 1 : (static_cast<std::size_t>(std::bit_width(value)) + 6) / 7;
}

/// Writes varint_size() bytes, and returns their end.
inline char* store_varint(char* at, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) *at++ = static_cast<char>(value | 0x80);
  *at = static_cast<char>(value);
  return at + 1;
}

/// Appends integers and bytes to a string: the alphabet of every encoding of our own. Integers
/// are LEB128 (seven bits a byte, low ones first) or eight bytes, low ones first.
class ByteWriter {
 public:
  /// `bytes_max` is what will be written at most: taken once, so that writing never reallocates.
  explicit ByteWriter(std::size_t bytes_max) { grow(bytes_max); }
  /// Goes on behind `before`, in its memory.
  ByteWriter(Bytes&& before, std::size_t bytes_max) : out_(std::move(before)), size_(out_.size()) { grow(bytes_max); }

  void byte(std::uint8_t value) { *next(1) = static_cast<char>(value); }
  void varint(std::uint64_t value) { store_varint(next(varint_size(value)), value); }
  void fixed64(std::uint64_t value) { store_fixed64(next(sizeof value), value); }
  void bytes(BytesView bytes) { bytes.copy(next(bytes.size()), bytes.size()); }
  /// The caller sets these bytes after take().
  void leave_room(std::size_t size) { next(size); }
  /// A length and the bytes.
  void sized_bytes(BytesView sized) {
    varint(sized.size());
    bytes(sized);
  }

  Bytes take() && {
    out_.erase(size_);
    return std::move(out_);
  }

 private:
  /// Where the next `size` bytes go.
  char* next(std::size_t size) {
    if (out_.size() - size_ < size) [[unlikely]]
      grow(size);
    return out_.data() + std::exchange(size_, size_ + size);
  }
  [[gnu::noinline]] void grow(std::size_t more) { resize_for_overwrite(out_, size_ + more); }

  Bytes out_;
  std::size_t size_{};  ///< so much of it is written
};

/// Returns the encoding of a single varint.
inline Bytes encode_varint(std::uint64_t value) {
  ByteWriter out(varint_bytes_max);
  out.varint(value);
  return std::move(out).take();
}

/// Reads what a ByteWriter wrote, from anybody. The first thing that is wrong makes it fail for
/// good: it then yields zeros and empty views, so a decoder checks once, at its end. Only the
/// shortest form of an integer is taken, so that equal values have one encoding.
class ByteReader {
 public:
  explicit ByteReader(BytesView bytes) : rest_(bytes) {}

  std::uint8_t byte() {
    const BytesView one = bytes(1);
    return one.empty() ? 0 : static_cast<std::uint8_t>(one[0]);
  }
  std::uint64_t varint() {
    const bool is_short = !rest_.empty() && static_cast<std::uint8_t>(rest_.front()) < 0x80;
    return is_short ? byte() : long_varint();
  }
  std::uint64_t fixed64() {
    std::uint64_t value = 0;
    if (const BytesView found = bytes(sizeof value); !found.empty()) std::memcpy(&value, found.data(), sizeof value);
    return little_endian(value);
  }
  BytesView bytes(std::uint64_t size) {
    if (size > rest_.size()) {
      fail();
      return {};
    }
    const BytesView taken(rest_.data(), static_cast<std::size_t>(size));
    rest_.remove_prefix(static_cast<std::size_t>(size));
    return taken;
  }
  BytesView sized_bytes() { return bytes(varint()); }
  /// How many items follow. Fails where so many, of at least `item_bytes_min` each, cannot: what a
  /// caller reserves for them is bounded by the bytes that came.
  std::size_t count(std::size_t item_bytes_min) {
    const std::uint64_t items = varint();
    require(items <= rest_.size() / item_bytes_min);
    return failed_ ? 0 : static_cast<std::size_t>(items);
  }

  void require(bool condition) {
    if (!condition) fail();
  }
  void fail() {
    failed_ = true;
    rest_ = {};
  }
  /// Returns the bytes that are not read yet.
  BytesView rest() const { return rest_; }
  bool failed() const { return failed_; }
  /// Everything was read and nothing was wrong.
  bool finished() const { return !failed_ && rest_.empty(); }

 private:
  [[gnu::noinline]] std::uint64_t long_varint() {
    std::uint64_t value = 0;
#pragma GCC unroll 10
    for (std::size_t i = 0; i < varint_bytes_max; ++i) {
      if (i == rest_.size()) break;
      const auto part = static_cast<std::uint8_t>(rest_[i]);
      value |= std::uint64_t{part & 0x7fU} << (7 * i);
      if (part >= 0x80) continue;
      const bool longer_than_needed = part == 0 && i > 0;
      const bool beyond_64_bits = part > 1 && i + 1 == varint_bytes_max;
      if (longer_than_needed || beyond_64_bits) break;
      rest_.remove_prefix(i + 1);
      return value;
    }
    fail();
    return 0;
  }

  BytesView rest_;
  bool failed_{};
};

}  // namespace starling
