#include "format/large/chunks.hpp"

#include "format/reserved_bucket.hpp"

namespace starling::format::large {

ring::Key key_of_chunk(const UploadId& upload, std::uint64_t number) {
  Bytes key = Bytes(ring::chunk_prefix) + encode(upload);
  append_number(key, number);
  return ring::Key::make(ring::reserved_bucket, key).value();
}

ring::Key key_of_entry(const UploadId& upload) {
  return ring::Key::make(ring::reserved_bucket, Bytes(ring::entry_prefix) + encode(upload)).value();
}

}  // namespace starling::format::large
