#include "format/large/upload_id.hpp"

#include "base/byte_order.hpp"
#include "base/ensure.hpp"

namespace starling::format::large {

void append_number(Bytes& out, std::uint64_t number) { append_big_endian(out, number, sizeof number); }

std::uint64_t number_in(BytesView eight_bytes) {
  ensure(eight_bytes.size() == 8, "a number here has eight bytes");
  return from_big_endian(eight_bytes);
}

Bytes encode(const UploadId& id) {
  Bytes out;
  append_number(out, id.begun.unix_ms);
  append_number(out, id.chance);
  return out;
}

UploadId decode_upload_id(BytesView bytes) {
  ensure(bytes.size() == UploadId::bytes, "an upload's id has sixteen bytes");
  return {.begun = {number_in(bytes.substr(0, 8))}, .chance = number_in(bytes.substr(8))};
}

}  // namespace starling::format::large
