#include "base/crc32.hpp"

#include <array>
#include <cstddef>

namespace starling {

namespace {

/// Row n holds the remainder of each byte followed by n zero bytes, so that a step can take eight bytes.
constexpr auto crc_tables = [] {
  constexpr std::uint32_t polynomial = 0xedb88320;
  std::array<std::array<std::uint32_t, 256>, 8> tables{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t remainder = byte;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit) remainder = (remainder >> 1) ^ ((remainder & 1) != 0 ? polynomial : 0);
      table[byte] = remainder;
    }
  }
  return tables;
}();

}  // namespace

std::uint32_t crc32(BytesView bytes, std::uint32_t before) {
  std::uint32_t crc = ~before;
  const auto term = [&](std::size_t at, std::size_t zeros, std::uint32_t carried = 0) {
    return crc_tables[zeros][(static_cast<unsigned char>(bytes[at]) ^ carried) & 0xff];
  };
  for (; bytes.size() >= 8; bytes.remove_prefix(8))
    crc = term(0, 7, crc) ^ term(1, 6, crc >> 8) ^ term(2, 5, crc >> 16) ^ term(3, 4, crc >> 24) ^ term(4, 3) ^
          term(5, 2) ^ term(6, 1) ^ term(7, 0);
  for (; !bytes.empty(); bytes.remove_prefix(1)) crc = term(0, 0, crc) ^ (crc >> 8);
  return ~crc;
}

}  // namespace starling
