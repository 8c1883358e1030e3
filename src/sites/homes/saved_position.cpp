#include "sites/homes/saved_position.hpp"

#include <utility>

#include "base/byte_stream.hpp"

namespace starling::sites::homes {

namespace {

constexpr std::uint8_t copy_position_format = 1;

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
  out.byte(position.missed_replica ? 1 : 0);
  out.varint(position.time_ms);
  out.varint(position.version_max);
  return std::move(out).take();
}

CopyPosition decode_position(BytesView bytes, std::uint64_t scope) {
  ByteReader in(bytes);
  in.require(in.byte() == copy_position_format && in.fixed64() == scope);
  const CopyPosition position{Bytes(in.sized_bytes()), Bytes(in.sized_bytes()), in.byte() != 0, in.varint(),
                              in.varint()};
  return in.finished() ? position : CopyPosition();
}

}  // namespace starling::sites::homes
