#include <array>
#include <bit>

#include "redis/call.hpp"

/// Strings as bitmaps. Bit 0 is the highest of the first byte.
namespace starling::redis {

namespace {

std::size_t parse_bit_offset(Call& call) {
  const std::int64_t offset = to_integer(call.words[2]).value_or(-1);
  call.require(std::in_range<std::uint32_t>(offset), "bit offset is not an integer or out of range");
  return offset;
}

/// Returns the bits in the unit that the optional last word names.
std::size_t parse_bit_unit(Call& call, std::size_t at) {
  call.require(call.size() <= at || call.is(at, "bit") || call.is(at, "byte"));
  return call.is(at, "bit") ? 1 : 8;
}

Positions bit_range(Call& call, std::int64_t start, std::int64_t end, std::size_t unit) {
  const Positions range = Positions::in_string(start, end, call.entry.value_bytes() * 8 / unit);
  call.work.charge(range.size() * unit / 16);
  return {range.first * unit, range.last * unit};
}

/// Returns the bits of a byte that are in the range, which must overlap it.
std::uint8_t bit_mask(Positions bits, std::size_t byte) {
  const unsigned head = byte == bits.first / 8 ? 0xffU >> (bits.first % 8) : 0xffU;
  return byte == bits.last / 8 ? head & ~(0xffU >> (bits.last % 8)) : head;
}

bool bit_at(BytesView value, std::size_t offset) {
  return offset / 8 < value.size() && (value[offset / 8] & (0x80 >> (offset % 8))) != 0;
}

Result<Bytes> get_bit(Call& call) {
  const std::size_t offset = parse_bit_offset(call);
  return call.require_type(ValueType::string) ? resp::integer(bit_at(call.entry.value(), offset)) : call.error;
}

Result<Bytes> set_bit(Call& call) {
  const std::size_t offset = parse_bit_offset(call);
  const std::size_t byte = offset / 8;
  const bool wanted = call.is(3, "1");
  call.require(wanted || call.is(3, "0"), "bit is not an integer or out of range");
  call.require_type(ValueType::string);
  if (!call.require(check_string_size(byte + 1))) return call.error;
  const bool before = bit_at(call.entry.value(), offset);
  if (byte >= call.entry.value_bytes()) call.entry.modify_string(byte + 1);
  if (before != wanted) call.entry.modify_string()[byte] ^= static_cast<char>(0x80 >> (offset % 8));
  return resp::integer(before);
}

Result<Bytes> bitcount(Call& call) {
  if (!call.entry.exists()) return resp::integer(0);
  call.require_type(ValueType::string);
  if (!call.require(call.size() != 3 && call.size() <= 5)) return call.error;
  const std::int64_t start = call.size() > 2 ? call.integer(2) : 0;
  const std::int64_t end = call.size() > 2 ? call.integer(3) : -1;
  if (start < 0 && start > end) return resp::integer(0);
  const Positions bits = bit_range(call, start, end, parse_bit_unit(call, 4));
  if (call.failed()) return call.error;
  const BytesView value = call.entry.value();
  std::int64_t ones = 0;
  for (std::size_t byte = bits.first / 8; byte * 8 < bits.last; ++byte)
    ones += std::popcount<std::uint8_t>(value[byte] & bit_mask(bits, byte));
  return resp::integer(ones);
}

Result<Bytes> bitpos(Call& call) {
  const std::int64_t bit = call.integer(2);
  call.require(bit == 0 || bit == 1, "The bit argument must be 1 or 0.");
  if (!call.require_type(ValueType::string)) return call.error;
  if (!call.entry.exists()) return resp::integer(-bit);
  call.require(call.size() <= 6);
  const std::int64_t start = call.size() > 3 ? call.integer(3) : 0;
  const std::size_t unit = parse_bit_unit(call, 5);
  const bool has_end = call.size() > 4;
  const Positions bits = bit_range(call, start, has_end ? call.integer(4) : -1, unit);
  if (call.failed()) return call.error;
  const BytesView value = call.entry.value();
  for (std::size_t byte = bits.first / 8; byte * 8 < bits.last; ++byte) {
    const std::uint8_t matches = (bit == 1 ? value[byte] : ~value[byte]) & bit_mask(bits, byte);
    if (matches != 0) return resp::integer(byte * 8 + std::countl_zero(matches));
  }
  // Without an end, the string continues with zeros.
  return bit == 0 && !has_end && bits.size() > 0 ? resp::integer(bits.last) : resp::integer(-1);
}

}  // namespace

std::span<const KeyCommand> bit_commands() {
  static constexpr auto rows = std::to_array<KeyCommand>({
      {"getbit", 3, false, get_bit},
      {"setbit", 4, true, set_bit},
      {"bitcount", -2, false, bitcount},
      {"bitpos", -3, false, bitpos},
  });
  return rows;
}

}  // namespace starling::redis
