#pragma once

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/value_type.hpp"

/// The payloads of DUMP and RESTORE: a value in Redis's RDB format, a version and a checksum.
namespace starling::redis {

struct TypedValue {
  ValueType type{};
  Bytes bytes;  ///< the stored form
};

/// Fails with a message for the client, also if the value exceeds the limit of an atomic key.
Result<TypedValue> decode_dump(BytesView payload);
Bytes encode_dump(ValueType type, BytesView stored);

}  // namespace starling::redis
