#include "topology/cluster_record.hpp"

#include <algorithm>
#include <array>

#include "base/byte_order.hpp"

namespace starling::topology {

namespace {

constexpr std::size_t head_bytes = 8 + 16 + 8;
constexpr std::size_t contact_bytes = 8 + 16 + 2;

/// Cuts a big-endian integer from the front.
std::uint64_t take_int(BytesView& from, std::size_t bytes) {
  const std::uint64_t value = from_big_endian(from.substr(0, bytes));
  from.remove_prefix(bytes);
  return value;
}

template <std::size_t size>
void take_array(BytesView& from, std::array<std::uint8_t, size>& into) {
  std::copy_n(from.begin(), size, into.begin());
  from.remove_prefix(size);
}

}  // namespace

Bytes encode(const ClusterRecord& record) {
  Bytes out;
  append_big_endian(out, record.cluster.value, 8);
  out.append(record.secret.begin(), record.secret.end());
  append_big_endian(out, record.founder.value, 8);
  for (const auto& contact : record.contacts) {
    append_big_endian(out, contact.node.value, 8);
    out.append(contact.peer.ip.begin(), contact.peer.ip.end());
    append_big_endian(out, contact.peer.port, 2);
  }
  return out;
}

Result<ClusterRecord> decode_cluster_record(BytesView bytes) {
  if (bytes.size() < head_bytes || (bytes.size() - head_bytes) % contact_bytes != 0)
    return fail(ErrorCode::malformed, "the record of the cluster is cut short");
  ClusterRecord record;
  record.cluster = {take_int(bytes, 8)};
  take_array(bytes, record.secret);
  record.founder = {take_int(bytes, 8)};
  while (!bytes.empty()) {
    auto& contact = record.contacts.emplace_back();
    contact.node = {take_int(bytes, 8)};
    take_array(bytes, contact.peer.ip);
    contact.peer.port = static_cast<std::uint16_t>(take_int(bytes, 2));
    if (!contact.peer && contact.peer != Address{})
      return fail(ErrorCode::malformed, "the record of the cluster has an address without a port");
  }
  if (!record.cluster) return fail(ErrorCode::malformed, "the record of the cluster has no cluster id");
  return record;
}

}  // namespace starling::topology
