#include "node/peer_book.hpp"

#include "base/byte_order.hpp"
#include "wire/codec.hpp"

namespace starling::node {

Bytes encode_book(const std::vector<wire::MemberUpdate>& members) {
  Bytes out;
  for (const auto& member : members) {
    const Bytes bytes = wire::encode_kept(member);
    append_big_endian(out, bytes.size(), 4);
    out += bytes;
  }
  return out;
}

std::vector<wire::MemberUpdate> decode_book(BytesView bytes) {
  std::vector<wire::MemberUpdate> members;
  while (bytes.size() >= 4) {
    const std::size_t size = from_big_endian(bytes.substr(0, 4));
    bytes.remove_prefix(4);
    if (size > bytes.size()) break;
    if (auto member = wire::decode_kept_member(bytes.substr(0, size))) members.push_back(std::move(*member));
    bytes.remove_prefix(size);
  }
  return members;
}

}  // namespace starling::node
