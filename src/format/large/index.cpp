#include "format/large/index.hpp"

#include "format/reserved_bucket.hpp"

namespace starling::format::large {

ring::Key key_of_index(std::uint32_t number) {
  Bytes key = "i";
  append_number(key, number);
  return ring::Key::make(ring::reserved_bucket, key).value();
}

std::uint32_t index_of(const UploadId& upload) { return static_cast<std::uint32_t>(upload.chance % index_keys); }

Bytes encode(const Uploads& uploads) {
  Bytes out;
  for (const UploadId& upload : uploads) out += encode(upload);
  return out;
}

Uploads join_index(const std::vector<Bytes>& siblings) {
  Uploads uploads;
  for (const BytesView sibling : siblings)
    for (std::size_t at = 0; at + UploadId::bytes <= sibling.size(); at += UploadId::bytes)
      uploads.insert(decode_upload_id(sibling.substr(at, UploadId::bytes)));
  return uploads;
}

}  // namespace starling::format::large
