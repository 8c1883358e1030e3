#include "feed/position.hpp"

#include <string>
#include <utility>

#include "base/secret_box.hpp"

namespace starling::feed {

namespace {

constexpr std::uint8_t position_format = 1;

std::uint64_t bucket_bit(std::uint64_t hash) { return std::uint64_t{1} << hash % 64; }

Secret secret_for(BytesView scope, const Secret& secret) { return mac_of(secret, "feed position " + Bytes(scope)); }

}  // namespace

std::vector<std::uint64_t> ConflictRules::latest_buckets(const ring::Policy& policy) {
  std::vector<std::uint64_t> hashes;
  for (const auto& [name, defaults] : policy.buckets)
    if (defaults.replace) hashes.push_back(hash64(name));
  return hashes;
}

void ConflictRules::add_conflict(BytesView bucket) { buckets |= bucket_bit(hash64(bucket)); }

std::uint64_t ConflictRules::digest_of(const std::vector<std::uint64_t>& latest) const {
  std::uint64_t sum = 0;
  for (const std::uint64_t hash : latest)
    if ((buckets & bucket_bit(hash)) != 0) sum += hash;
  return sum;
}

Bytes encode(const Position& position, BytesView scope, const Secret& secret) {
  constexpr std::size_t usual_partition_bytes = 64;
  ByteWriter out(usual_partition_bytes * position.partitions.size());
  out.byte(position_format);
  out.varint(position.first);
  out.varint(position.delivered_ms);
  out.varint(position.rules.buckets);
  out.varint(position.rules.digest);
  out.varint(position.partitions.size());
  for (const WatchPosition& partition : position.partitions) {
    ByteWriter part(usual_partition_bytes);
    coordinator::write_position(part, partition);
    out.sized_bytes(std::move(part).take());
  }
  const Bytes plain = std::move(out).take();
  // The nonce is a MAC of the content, so it repeats only for an equal position, which then has equal bytes.
  const Secret key = secret_for(scope, secret);
  const Mac mac = mac_of(key, plain);
  const Bytes nonce(mac.begin(), mac.end());
  ByteReader words(nonce);
  return encrypt_with(key, plain, [&] { return words.rest().empty() ? 0 : words.fixed64(); });
}

Result<Position> decode(BytesView bytes, BytesView scope, const Secret& secret,
                        const coordinator::KnownBaselines& known) {
  const Bytes plain = decrypt_with(secret_for(scope, secret), bytes).value_or(Bytes());
  ByteReader in(plain);
  in.require(in.byte() == position_format);
  Position position{.first = static_cast<std::uint32_t>(in.varint()),
                    .delivered_ms = in.varint(),
                    .rules = {in.varint(), in.varint()}};
  position.partitions.resize(in.count(1));
  for (WatchPosition& partition : position.partitions) {
    auto read = coordinator::read_position(in.sized_bytes(), known);
    if (!read && read.error().code == ErrorCode::not_ready) return std::unexpected(read.error());
    if (!read && read.error().code == ErrorCode::position_expired)
      return std::unexpected(expired(read.error().message));
    in.require(read.has_value());
    if (read) partition = *std::move(read);
  }
  if (in.finished() && position.first < position.partitions.size()) return position;
  return fail(ErrorCode::invalid,
              "the position is not from a feed of this cluster and bucket: name the same bucket, or begin without a "
              "position");
}

Error expired(std::string_view cause) {
  return {ErrorCode::position_expired, "the feed must start again, because " + std::string(cause) +
                                           ": discard what it has delivered, and read without a position"};
}

}  // namespace starling::feed
