#pragma once

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/value_type.hpp"

/// The payloads of DUMP and RESTORE: a value in Redis's RDB format, a version and a checksum.
namespace starling::redis {

/// Exceeds the payload of every value that an atomic key can hold.
inline constexpr std::size_t dump_bytes_max = std::size_t{16} * 1024 * 1024;
inline constexpr const char* dump_too_large = "the value exceeds the 1 MiB that a key can hold: split it";

struct TypedValue {
  ValueType type{};
  Bytes bytes;  ///< the stored form
};

/// Fails with a message for the client, also if the value exceeds the limit of an atomic key.
Result<TypedValue> decode_dump(BytesView payload);
/// Returns a payload that Redis 5 and all later servers accept.
Bytes encode_dump(ValueType type, BytesView stored);
/// Appends the version and the checksum to an encoded value.
Bytes finish_dump(Bytes body);

}  // namespace starling::redis
