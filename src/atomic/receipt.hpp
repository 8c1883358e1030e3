#pragma once

#include "base/byte_stream.hpp"
#include "wire/atomic_messages.hpp"

/// The stored form of a receipt.
namespace starling::atomic {

inline void write_receipt(ByteWriter& out, const wire::AtomicReceipt& receipt) {
  out.fixed64(receipt.fingerprint);
  out.varint(receipt.version);
  out.varint(static_cast<std::uint64_t>(receipt.counter));
}

inline wire::AtomicReceipt read_receipt(ByteReader& in) {
  return {in.fixed64(), in.varint(), static_cast<std::int64_t>(in.varint())};
}

}  // namespace starling::atomic
