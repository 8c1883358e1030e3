#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/byte_stream.hpp"
#include "base/ids.hpp"
#include "base/value_type.hpp"

/// The stored form of an atomic key's proposal (atomic/register.hpp): a head, and then any value with its length.
/// Storage reads only the head, to count and list keys.
namespace starling::format {

inline constexpr std::uint8_t retiring_register_format = 1;
inline constexpr std::uint8_t register_format = 2;
/// Added to the byte that holds the value's type.
inline constexpr std::uint8_t compressed_content = 0x80;

/// A receipt of format 1.
struct ShortReceipt {
  std::uint64_t fingerprint{};
  std::uint64_t version{};
  std::int64_t counter{};
};

struct RegisterHead {
  Epoch epoch{};
  std::uint64_t version{};
  std::optional<std::size_t> retiring{};       ///< set in format 1 only
  std::vector<ShortReceipt> short_receipts{};  ///< format 1
  BytesView receipts_and_queue{};              ///< format 2; the atomic module encodes them
  bool has_value{};
  ValueType type{};
  bool compressed{};  ///< the value is a result of compress(), or empty in an outline; format 2 only
};

inline void write_register_head(ByteWriter& out, const RegisterHead& head) {
  out.byte(head.retiring ? retiring_register_format : register_format);
  out.varint(head.epoch.value);
  out.varint(head.version);
  if (head.retiring) {
    out.varint(head.short_receipts.size());
    for (const ShortReceipt& receipt : head.short_receipts) {
      out.fixed64(receipt.fingerprint);
      out.varint(receipt.version);
      out.varint(static_cast<std::uint64_t>(receipt.counter));
    }
    out.varint(*head.retiring);
  } else {
    out.sized_bytes(head.receipts_and_queue);
  }
  out.byte(head.has_value ? 1 + static_cast<std::uint8_t>(head.type) + (head.compressed ? compressed_content : 0) : 0);
}

inline ShortReceipt read_short_receipt(ByteReader& in) {
  return {in.fixed64(), in.varint(), static_cast<std::int64_t>(in.varint())};
}

/// Reads a register up to the length of its value. Fails `in` for a malformed head.
inline RegisterHead read_register_head(ByteReader& in) {
  const std::uint8_t format = in.byte();
  RegisterHead head{.epoch = Epoch{in.varint()}, .version = in.varint()};
  if (format == retiring_register_format) {
    head.short_receipts.resize(in.count(sizeof(ShortReceipt::fingerprint)));
    for (ShortReceipt& receipt : head.short_receipts) receipt = read_short_receipt(in);
    head.retiring = in.varint();
    in.require(*head.retiring <= head.short_receipts.size());
  } else {
    in.require(format == register_format);
    head.receipts_and_queue = in.sized_bytes();
  }
  const std::uint8_t form = in.byte();
  const auto content = static_cast<std::uint8_t>(form & ~compressed_content);
  head.compressed = form != content;
  in.require(content <= value_type_names.size() && (!head.compressed || (content != 0 && !head.retiring)));
  head.has_value = content != 0;
  if (head.has_value && !in.failed()) head.type = static_cast<ValueType>(content - 1);
  return head;
}

/// Returns a stored register's epoch without reading the rest of its head.
inline Epoch register_epoch(BytesView stored) {
  ByteReader in(stored);
  in.byte();  // format
  return Epoch{in.varint()};
}

}  // namespace starling::format
