#include <utility>

#include "base/byte_stream.hpp"
#include "ring/sites.hpp"

// Links, consumers, homes, and the failovers if there are any. Each link and consumer begins with its name, cluster and
// suspension, which has a fixed size, so that a full policy can still suspend. A deferred resume follows if there is
// one. A link continues with its addresses and login, and a consumer with its user and any buckets.
namespace starling::ring {
namespace {

constexpr std::uint8_t suspended_flag = 1;
constexpr std::uint8_t paused_flag = 2;
constexpr std::uint8_t closed_flag = 4;
constexpr std::uint8_t deferred_flag = 8;
constexpr std::uint8_t buckets_flag = 16;
constexpr std::size_t entry_head_bytes_min = 1 + 8 + 1;

void write_entry_head(ByteWriter& out, const auto& entry, std::uint8_t more_flags = 0) {
  out.sized_bytes(entry.name);
  out.fixed64(entry.cluster.value);
  const bool is_deferred = entry.resume != DeferredResume();
  out.byte((entry.suspended ? suspended_flag : 0) | (entry.paused ? paused_flag : 0) |
           (is_deferred ? deferred_flag : 0) | more_flags);
  if (!is_deferred) return;
  out.varint(entry.resume.id);
  out.sized_bytes(entry.resume.objection);
}

/// Returns those of `more_flags` that are set.
std::uint8_t read_entry_head(ByteReader& in, auto& entry, std::uint8_t more_flags = 0) {
  entry.name = in.sized_bytes();
  entry.cluster = {in.fixed64()};
  const std::uint8_t flags = in.byte();
  in.require((flags & ~(suspended_flag | paused_flag | deferred_flag | more_flags)) == 0);
  entry.suspended = (flags & suspended_flag) != 0;
  entry.paused = (flags & paused_flag) != 0;
  if ((flags & deferred_flag) != 0) entry.resume = {in.varint(), std::string(in.sized_bytes())};
  return flags & more_flags;
}

void write_failovers(ByteWriter& out, const Failovers& all) {
  const auto write = [&](const BucketFailovers& one) {
    for (const std::uint64_t ms : {one.last.crossed_ms, one.last.noticed_ms, one.deposing.crossed_ms,
                                   one.deposing.noticed_ms, one.held_ms, one.version_ms})
      out.varint(ms);
  };
  out.varint(all.last_crossed_ms);
  write(all.others);
  for (const auto& [bucket, one] : all.buckets) {
    out.fixed64(bucket);
    write(one);
  }
}

Failovers read_failovers(ByteReader& in) {
  const auto read = [&] {
    return BucketFailovers{{in.varint(), in.varint()}, {in.varint(), in.varint()}, in.varint(), in.varint()};
  };
  Failovers all{in.varint(), read()};
  while (!in.finished() && !in.failed()) {
    const std::uint64_t bucket = in.fixed64();
    all.buckets[bucket] = read();
  }
  return all;
}

}  // namespace

Bytes encode(const Sites& sites) {
  const Bytes homes = encode(sites.homes);
  ByteWriter out(homes.size() + 1024 * sites.links.size() + 64 * sites.consumers.size());
  out.varint(sites.links.size());
  for (const Link& link : sites.links) {
    write_entry_head(out, link);
    for (const auto* addresses : {&link.addresses, &link.members}) {
      out.varint(addresses->size());
      for (const std::string& address : *addresses) out.sized_bytes(address);
    }
    out.sized_bytes(link.login);
  }
  out.varint(sites.consumers.size());
  for (const Consumer& consumer : sites.consumers) {
    write_entry_head(out, consumer,
                     (consumer.closed ? closed_flag : 0) | (consumer.buckets.empty() ? 0 : buckets_flag));
    out.sized_bytes(consumer.user);
    if (!consumer.buckets.empty()) out.varint(consumer.buckets.size());
    for (const Bytes& bucket : consumer.buckets) out.sized_bytes(bucket);
  }
  out.sized_bytes(homes);
  if (sites.failovers != Failovers()) write_failovers(out, sites.failovers);
  return std::move(out).take();
}

Result<Sites> decode_sites(BytesView bytes) {
  ByteReader in(bytes);
  Sites sites;
  sites.links.resize(in.count(entry_head_bytes_min));
  for (Link& link : sites.links) {
    read_entry_head(in, link);
    for (auto* addresses : {&link.addresses, &link.members}) {
      addresses->resize(in.count(1));
      for (std::string& address : *addresses) address = in.sized_bytes();
    }
    link.login = in.sized_bytes();
  }
  sites.consumers.resize(in.count(entry_head_bytes_min));
  for (Consumer& consumer : sites.consumers) {
    const std::uint8_t flags = read_entry_head(in, consumer, closed_flag | buckets_flag);
    consumer.closed = (flags & closed_flag) != 0;
    consumer.user = in.sized_bytes();
    for (std::size_t left = (flags & buckets_flag) != 0 ? in.count(1) : 0; left > 0; --left)
      consumer.buckets.emplace(in.sized_bytes());
  }
  const auto homes = decode_homes(in.sized_bytes());
  if (!in.rest().empty()) sites.failovers = read_failovers(in);
  if (homes) sites.homes = *homes;
  if (!homes || !in.finished() || encode(sites) != bytes) return fail(ErrorCode::malformed, "malformed sites");
  return sites;
}

}  // namespace starling::ring
