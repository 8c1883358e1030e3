#include "storage/changes/reaped_dots.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"

namespace starling::storage {
namespace {

std::uint64_t feed_bound(const ReapedDots& reaped, ActorId actor) {
  return std::max(reaped.plain[actor], reaped.registers[actor]);
}

std::uint64_t feed_bound(const ReapedDots& reaped, std::uint64_t bucket, ActorId actor) {
  const auto lower = reaped.lower_by_bucket.find(bucket);
  const bool is_lower = lower != reaped.lower_by_bucket.end() && lower->second.contains(actor);
  return is_lower ? lower->second.at(actor) : feed_bound(reaped, actor);
}

}  // namespace

ReapedDots ReapedDots::all_of(const causal::Seen& seen) {
  const causal::VersionVector all = seen.maxima();
  return {.items = all, .plain = all, .registers = all, .internal = all};
}

void ReapedDots::add_tombstone(ring::KeyKind kind, causal::Dot dot) {
  ensure(lower_by_bucket.empty(), "a tombstone of an unknown bucket is added by a join");
  if (ring::is_item(kind)) items.advance(dot);
  if (ring::holds_plain_values(kind))
    plain.advance(dot);
  else if (ring::is_register(kind))
    registers.advance(dot);
  else
    internal.advance(dot);
}

void ReapedDots::add_tombstone(const ring::Key& key, causal::Dot dot, std::span<const std::uint64_t> consumed) {
  if (consumed.empty()) return add_tombstone(key.kind, dot);
  ReapedDots one;
  one.add_tombstone(key.kind, dot);
  for (const std::uint64_t bucket : consumed)
    if (one.internal.empty() && bucket != hash64(key.bucket())) one.lower_by_bucket[bucket][dot.actor] = 0;
  join(one);
}

bool ReapedDots::covers(const ReapedDots& other) const {
  for (const auto& [bucket, lower] : lower_by_bucket)
    for (const auto& [actor, bound] : lower)
      if (bound < feed_bound(other, bucket, actor)) return false;
  return std::ranges::all_of(reaped_bounds, [&](const auto bound) { return (this->*bound).covers(other.*bound); });
}

void ReapedDots::join(const ReapedDots& other) {
  decltype(lower_by_bucket) joined;
  for (const ReapedDots* side : {static_cast<const ReapedDots*>(this), &other}) {
    for (const auto& [bucket, lower] : side->lower_by_bucket) {
      for (const ActorId actor : lower | std::views::keys) {
        const std::uint64_t bound = std::max(feed_bound(*this, bucket, actor), feed_bound(other, bucket, actor));
        if (bound < std::max(feed_bound(*this, actor), feed_bound(other, actor))) joined[bucket][actor] = bound;
      }
    }
  }
  lower_by_bucket = std::move(joined);
  for (const auto bound : reaped_bounds) (this->*bound).join(other.*bound);
}

causal::VersionVector ReapedDots::of_links() const {
  causal::VersionVector bound = plain;
  bound.join(for_sites);
  return bound;
}

causal::VersionVector ReapedDots::of_feed() const {
  causal::VersionVector bound = plain;
  bound.join(registers);
  return bound;
}

causal::VersionVector ReapedDots::of_feed(std::uint64_t bucket) const {
  if (!lower_by_bucket.contains(bucket)) return of_feed();
  causal::VersionVector bound;
  for (const auto [actor, n] : of_feed().entries())
    if (const std::uint64_t own = feed_bound(*this, bucket, actor); own != 0) bound.advance({actor, own});
  return bound;
}

Bytes encode(const ReapedDots& reaped) {
  Bytes bytes;
  for (const auto bound : reaped_bounds) {
    const Bytes encoded = causal::encode_compact(reaped.*bound);
    bytes += encode_varint(encoded.size()) + encoded;
  }
  ByteWriter out(std::move(bytes), 0);
  for (const auto& [bucket, lower] : reaped.lower_by_bucket) {
    for (const auto& [actor, bound] : lower) {
      out.fixed64(bucket);
      out.fixed64(actor.value);
      out.varint(bound);
    }
  }
  return std::move(out).take();
}

Result<ReapedDots> decode_reaped_dots(BytesView bytes, const causal::Baselines* baselines) {
  ByteReader in(bytes);
  ReapedDots reaped;
  for (const auto bound : reaped_bounds) {
    auto decoded = causal::decode_version_vector(in.sized_bytes(), baselines);
    if (!decoded) return std::unexpected(std::move(decoded.error()));
    reaped.*bound = *std::move(decoded);
  }
  while (!in.finished() && !in.failed()) {
    auto& lower = reaped.lower_by_bucket[in.fixed64()];
    const ActorId actor{in.fixed64()};
    lower[actor] = in.varint();
    in.require(lower[actor] < feed_bound(reaped, actor));
  }
  if (!in.finished()) return fail(ErrorCode::malformed, "the reaped dots are followed by other bytes");
  return reaped;
}

}  // namespace starling::storage
