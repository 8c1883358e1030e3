#include "storage/log/row_contexts.hpp"

#include "base/byte_stream.hpp"
#include "base/planted.hpp"
#include "causal/codec.hpp"
#include "storage/row.hpp"

namespace starling::storage::log {

Bytes RowContexts::fill(const Entry& entry, Position horizon) const {
  const Token token = entry.id.token;
  auto object = decode_row(token, entry.row, &baselines_);
  if (!object) return Bytes(entry.row);
  if (planted(Bug::uncovered_row_current)) horizon.segment = ~std::uint32_t{0};
  const PartitionId partition{static_cast<std::uint16_t>(static_cast<__uint128_t>(token.value) * partitions_ >> 64)};
  auto known = seen_.upper_bound({partition, horizon});
  if (known != seen_.begin()) {
    --known;
    if (known->first.first == partition) object->context.join(known->second.base());
  }
  for (const causal::Sibling& sibling : object->siblings) object->context.advance(sibling.dot);
  return encode_row(token, *object);
}

Bytes RowContexts::encode() const {
  ByteWriter header(2 * varint_bytes_max);
  header.varint(partitions_);
  header.varint(seen_.size());
  Bytes bytes = std::move(header).take();
  for (const auto& [key, seen] : seen_) {
    const Bytes encoded = causal::encode_compact(seen);
    ByteWriter out(4 * varint_bytes_max + encoded.size());
    out.varint(key.first.value);
    out.varint(key.second.segment);
    out.varint(key.second.offset);
    out.sized_bytes(encoded);
    bytes += std::move(out).take();
  }
  for (const auto& [name, update] : baselines_.updates()) bytes += encode_varint(update.size()) + update;
  return bytes;
}

Result<RowContexts> RowContexts::decode(BytesView bytes) {
  ByteReader in(bytes);
  RowContexts contexts;
  contexts.partitions_ = static_cast<std::uint32_t>(in.varint());
  std::map<std::pair<PartitionId, Position>, BytesView> encoded;
  for (std::size_t left = in.count(4); left > 0; --left) {
    const PartitionId partition{static_cast<std::uint16_t>(in.varint())};
    const Position horizon{static_cast<std::uint32_t>(in.varint()), static_cast<std::uint32_t>(in.varint())};
    encoded[{partition, horizon}] = in.sized_bytes();
  }
  while (!in.rest().empty())
    if (auto added = contexts.baselines_.add(in.sized_bytes()); !added) return std::unexpected(added.error());
  for (const auto& [key, dots] : encoded) {
    const auto seen = causal::decode_seen(dots, &contexts.baselines_);
    if (!seen) return std::unexpected(seen.error());
    contexts.add(key.first, key.second, *seen);
  }
  return contexts;
}

}  // namespace starling::storage::log
