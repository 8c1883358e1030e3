#include "format/large/checksum.hpp"

#include "base/hash.hpp"
#include "format/large/upload_id.hpp"

namespace starling::format::large {

namespace {
constexpr std::size_t checksum_bytes = 8;
}  // namespace

Bytes with_checksum(Bytes body) {
  append_number(body, hash64(body));
  return body;
}

std::optional<BytesView> without_checksum(BytesView checked) {
  if (checked.size() < checksum_bytes) return std::nullopt;
  const BytesView body = checked.substr(0, checked.size() - checksum_bytes);
  if (number_in(checked.substr(body.size())) != hash64(body)) return std::nullopt;
  return body;
}

}  // namespace starling::format::large
