#include "sites/homes/saved_position.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/byte_stream.hpp"

namespace starling::sites::homes {

namespace {

constexpr std::uint8_t copy_position_format = 1;
constexpr std::uint8_t missed_replica_flag = 1;
constexpr int loss_shift = 1;

/// Returns the position with its scope.
std::optional<std::pair<CopyPosition, std::uint64_t>> read_saved(BytesView bytes) {
  ByteReader in(bytes);
  in.require(in.byte() == copy_position_format);
  const std::uint64_t scope = in.fixed64();
  CopyPosition position{Bytes(in.sized_bytes()), Bytes(in.sized_bytes())};
  const std::uint8_t flags = in.byte();
  position.missed_replica = (flags & missed_replica_flag) != 0;
  position.loss = std::min(static_cast<HomeLoss>(flags >> loss_shift), HomeLoss::certain);
  position.time_ms = in.varint();
  position.version_max = in.varint();
  if (!in.finished()) return std::nullopt;
  return std::pair(std::move(position), scope);
}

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
  out.byte((position.missed_replica ? missed_replica_flag : 0) | std::to_underlying(position.loss) << loss_shift);
  out.varint(position.time_ms);
  out.varint(position.version_max);
  return std::move(out).take();
}

CopyPosition decode_position(BytesView bytes, std::uint64_t scope) {
  const auto saved = read_saved(bytes);
  return saved && saved->second == scope ? saved->first : CopyPosition();
}

std::uint64_t time_of_position(BytesView bytes) {
  const auto saved = read_saved(bytes);
  return saved ? saved->first.time_ms : 0;
}

}  // namespace starling::sites::homes
