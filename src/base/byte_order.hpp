#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.hpp"

/// Integers of a fixed width of up to eight bytes. Formats with varints use byte_stream.hpp.
namespace starling {

/// Appends the lowest `width` bytes of `number`.
inline void append_big_endian(Bytes& out, std::uint64_t number, std::size_t width) {
  for (std::size_t i = width; i > 0; --i) out += static_cast<char>(number >> (8 * (i - 1)));
}
inline void append_little_endian(Bytes& out, std::uint64_t number, std::size_t width) {
  for (std::size_t i = 0; i < width; ++i) out += static_cast<char>(number >> (8 * i));
}

/// Returns the number that all of `bytes` encode.
inline std::uint64_t from_big_endian(BytesView bytes) {
  std::uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<std::uint8_t>(byte);
  return number;
}

}  // namespace starling
