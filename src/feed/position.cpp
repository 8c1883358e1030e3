#include "feed/position.hpp"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>

#include "base/ensure.hpp"
#include "base/secret_box.hpp"
#include "ring/ring.hpp"

namespace starling::feed {

namespace {

constexpr std::uint8_t box_format = 1;
constexpr std::uint8_t segment_format = 2;
constexpr std::size_t usual_partition_bytes = 64;
/// A segment is its size in so many bytes, and a box.
constexpr std::size_t size_bytes = 3;

std::uint64_t bucket_bit(std::uint64_t hash) { return std::uint64_t{1} << hash % 64; }

/// The nonce is a MAC of the content, so it repeats only for an equal content, which then has equal bytes.
Bytes seal(const Secret& key, BytesView plain) {
  const Mac mac = mac_of(key, plain);
  const Bytes nonce(mac.begin(), mac.end());
  ByteReader words(nonce);
  return encrypt_with(key, plain, [&] { return words.rest().empty() ? 0 : words.fixed64(); });
}

Bytes encode_partition(const WatchPosition& partition) {
  ByteWriter out(usual_partition_bytes);
  coordinator::write_position(out, partition);
  return std::move(out).take();
}

void write_head(ByteWriter& out, std::uint8_t format, const Position& position) {
  out.byte(format);
  for (const std::uint64_t number : {std::uint64_t{position.first}, position.delivered_ms, position.rules.buckets,
                                     position.rules.digest, std::uint64_t{position.partitions.size()}})
    out.varint(number);
}

/// Returns the number of partitions.
std::size_t read_head(ByteReader& in, std::uint8_t format, Position& position) {
  in.require(in.byte() == format);
  position.first = static_cast<std::uint32_t>(in.varint());
  position.delivered_ms = in.varint();
  position.rules = {in.varint(), in.varint()};
  return std::min<std::uint64_t>(in.varint(), ring::partitions_max);
}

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

void Position::narrow(const port::FeedShare& part, std::uint32_t partitions_of_ring) {
  ensure(share.includes(part), "a position has only the partitions of its share");
  if (share == part) return;
  std::vector<WatchPosition> kept;
  for (std::size_t i = 0; i < part.size(partitions_of_ring); ++i)
    kept.push_back(std::move(partitions[share.index_of(part.partition(i))]));
  *this = {std::move(kept), 0, delivered_ms, rules, part};
}

PositionCodec::PositionCodec(BytesView scope, const Secret& secret)
    : key_(mac_of(secret, "feed position " + Bytes(scope))) {}

Secret PositionCodec::key_after(const Mac& token) const {
  return mac_of(key_, "segment after " + Bytes(token.begin(), token.end()));
}

Bytes PositionCodec::encode(const Position& position) const {
  ensure(position.share == port::FeedShare(), "the older form is of all partitions");
  ByteWriter out(usual_partition_bytes * position.partitions.size());
  write_head(out, box_format, position);
  for (const WatchPosition& partition : position.partitions) out.sized_bytes(encode_partition(partition));
  return seal(key_, std::move(out).take());
}

PositionCodec::Segment PositionCodec::encode_segment(Position& position, bool may_append) const {
  Position::Encoded& encoded = position.encoded;
  const auto all = std::views::iota(std::uint32_t{0}, static_cast<std::uint32_t>(position.partitions.size()));
  if (encoded.partitions.empty()) encoded = {std::vector<Bytes>(all.size()), {std::from_range, all}};
  std::vector<std::uint32_t> changed;
  for (const std::uint32_t index : std::exchange(encoded.outdated, {})) {
    Bytes bytes = encode_partition(position.partitions[index]);
    if (bytes != encoded.partitions[index]) changed.push_back(index);
    encoded.partitions[index] = std::move(bytes);
  }
  const auto segment_of = [&](const auto& indexes, const Mac& previous) {
    ByteWriter out(usual_partition_bytes * (1 + indexes.size()));
    write_head(out, segment_format, position);
    for (const std::uint64_t number : {position.share.worker, position.share.workers}) out.varint(number);
    out.varint(indexes.size());
    for (const std::uint32_t index : indexes) {
      if (indexes.size() < all.size()) out.varint(index);
      out.sized_bytes(encoded.partitions[index]);
    }
    Bytes plain = std::move(out).take();
    plain.append(2 - (plain.size() + box_overhead + 2) % 3, '\0');
    const Bytes box = seal(key_after(previous), plain);
    ensure(box.size() >> 8 * size_bytes == 0, "a position is far smaller than a message");
    return Bytes{static_cast<char>(box.size()), static_cast<char>(box.size() >> 8),
                 static_cast<char>(box.size() >> 16)} +
           box;
  };
  Segment segment;
  if (may_append && changed.size() < all.size()) segment.bytes = segment_of(changed, encoded.token);
  segment.appends = !segment.bytes.empty() && segment.bytes.size() <= encoded.spare_bytes;
  if (!segment.appends) segment.bytes = segment_of(all, Mac());
  encoded.spare_bytes = segment.appends ? encoded.spare_bytes - segment.bytes.size() : segment.bytes.size();
  encoded.token = token_of(segment.bytes);
  return segment;
}

bool PositionCodec::read_segments(BytesView bytes, Position& position) const {
  std::vector<Bytes>& partitions = position.encoded.partitions;
  for (ByteReader chain(bytes); !chain.finished();) {
    const BytesView rest = chain.rest();
    std::size_t size = 0;
    for (std::size_t i = 0; i < size_bytes; ++i) size |= std::size_t{chain.byte()} << 8 * i;
    const auto plain = decrypt_with(key_after(position.encoded.token), chain.bytes(size));
    if (!plain) return false;
    position.encoded.token = token_of(rest.substr(0, size_bytes + size));
    ByteReader in(*plain);
    partitions.resize(read_head(in, segment_format, position));
    position.share = {static_cast<std::uint32_t>(in.varint()), static_cast<std::uint32_t>(in.varint())};
    const std::size_t count = in.count(1);
    for (std::size_t i = 0; i < count; ++i) {
      const std::uint64_t index = count < partitions.size() ? in.varint() : i;
      if (index >= partitions.size()) return false;
      partitions[index] = in.sized_bytes();
    }
    if (in.failed()) return false;
  }
  return true;
}

Result<Position> PositionCodec::decode(BytesView bytes, const coordinator::KnownBaselines& known) const {
  Position position;
  bool is_valid = true;
  if (const auto plain = decrypt_with(key_, bytes)) {
    ByteReader in(*plain);
    position.encoded.partitions.resize(read_head(in, box_format, position));
    for (Bytes& partition : position.encoded.partitions) partition = in.sized_bytes();
    is_valid = in.finished();
  } else {
    is_valid = read_segments(bytes, position);
  }
  for (std::size_t i = 0; is_valid && i < position.encoded.partitions.size(); ++i) {
    auto read = coordinator::read_position(position.encoded.partitions[i], known);
    if (!read && read.error().code == ErrorCode::not_ready) return std::unexpected(read.error());
    if (!read && read.error().code == ErrorCode::position_expired)
      return std::unexpected(expired(read.error().message));
    is_valid = read.has_value();
    if (read) position.partitions.push_back(*std::move(read));
  }
  if (is_valid && position.first < position.partitions.size()) return position;
  return fail(ErrorCode::invalid,
              "the position is not from a feed of this cluster and bucket: name the same bucket, or begin without a "
              "position");
}

Error expired(std::string_view cause) {
  return {ErrorCode::position_expired, "the feed must start again, because " + std::string(cause) +
                                           ": discard what it has delivered, and read without a position"};
}

}  // namespace starling::feed
