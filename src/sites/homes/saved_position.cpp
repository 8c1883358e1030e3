#include "sites/homes/saved_position.hpp"

#include <utility>

#include "base/byte_stream.hpp"

namespace starling::sites::homes {

namespace {

constexpr std::uint8_t copy_position_format = 1;
constexpr std::uint8_t missed_replica_flag = 1;
constexpr std::uint8_t follows_loss_flag = 2;

}  // namespace

ring::Key position_key(const ring::Ring& ring, ClusterId source, PartitionId partition) {
  const Bytes prefix = ring::join_names(ring::reserved_bucket, ring::copy_position_prefix) + to_string(source);
  for (std::uint64_t attempt = 0;; ++attempt) {
    Bytes name = prefix + encode_varint(attempt);
    const Token token = ring::token_of(name);
    if (ring.partition_of(token) == partition) return {std::move(name), token};
  }
}

Bytes encode_position(const CopyPosition& position, std::uint64_t scope) {
  ByteWriter out(2 + sizeof scope + 4 * varint_bytes_max + position.local.size() + position.compared_to.size());
  out.byte(copy_position_format);
  out.fixed64(scope);
  out.sized_bytes(position.local);
  out.sized_bytes(position.compared_to);
  out.byte((position.missed_replica ? missed_replica_flag : 0) | (position.follows_loss ? follows_loss_flag : 0));
  out.varint(position.time_ms);
  out.varint(position.version_max);
  return std::move(out).take();
}

CopyPosition decode_position(BytesView bytes, std::uint64_t scope) {
  ByteReader in(bytes);
  in.require(in.byte() == copy_position_format && in.fixed64() == scope);
  CopyPosition position{Bytes(in.sized_bytes()), Bytes(in.sized_bytes())};
  const std::uint8_t flags = in.byte();
  position.missed_replica = (flags & missed_replica_flag) != 0;
  position.follows_loss = (flags & follows_loss_flag) != 0;
  position.time_ms = in.varint();
  position.version_max = in.varint();
  return in.finished() ? position : CopyPosition();
}

}  // namespace starling::sites::homes
