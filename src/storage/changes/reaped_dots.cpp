#include "storage/changes/reaped_dots.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"

namespace starling::storage {

ReapedDots ReapedDots::all_of(const causal::Seen& seen) {
  const causal::VersionVector all = seen.maxima();
  return {.items = all, .plain = all, .registers = all, .internal = all};
}

void ReapedDots::add_tombstone(ring::KeyKind kind, causal::Dot dot) {
  if (ring::is_item(kind)) items.advance(dot);
  if (ring::holds_plain_values(kind))
    plain.advance(dot);
  else if (ring::is_register(kind))
    registers.advance(dot);
  else
    internal.advance(dot);
}

bool ReapedDots::covers(const ReapedDots& other) const {
  return std::ranges::all_of(reaped_bounds, [&](const auto bound) { return (this->*bound).covers(other.*bound); });
}

void ReapedDots::join(const ReapedDots& other) {
  for (const auto bound : reaped_bounds) (this->*bound).join(other.*bound);
}

causal::VersionVector ReapedDots::of_links() const {
  causal::VersionVector bound = plain;
  bound.join(for_sites);
  return bound;
}

Bytes encode(const ReapedDots& reaped) {
  Bytes bytes;
  for (const auto bound : reaped_bounds) {
    const Bytes encoded = causal::encode_compact(reaped.*bound);
    bytes += encode_varint(encoded.size()) + encoded;
  }
  return bytes;
}

Result<ReapedDots> decode_reaped_dots(BytesView bytes, const causal::Baselines* baselines) {
  ByteReader in(bytes);
  ReapedDots reaped;
  for (const auto bound : reaped_bounds) {
    auto decoded = causal::decode_version_vector(in.sized_bytes(), baselines);
    if (!decoded) return std::unexpected(std::move(decoded.error()));
    reaped.*bound = *std::move(decoded);
  }
  if (!in.finished()) return fail(ErrorCode::malformed, "the reaped dots are followed by other bytes");
  return reaped;
}

}  // namespace starling::storage
