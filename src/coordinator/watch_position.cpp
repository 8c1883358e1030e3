#include "coordinator/watch_position.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"
#include "causal/abbreviation.hpp"
#include "causal/codec.hpp"

namespace starling::coordinator {

namespace {

Mac position_mac(BytesView body, const ring::ItemRange& range, const Secret& secret) {
  ByteWriter out(128);
  for (const BytesView part : {BytesView("starling position"), {range.collection}, {range.start}, {range.end}, body})
    out.sized_bytes(part);
  return mac_of(secret, std::move(out).take());
}

/// References that no replica has repeated are outdated, and would pile up.
void join_without_references(causal::Seen& into, const causal::Seen& other) {
  for (const auto& [actor, dots] : other.actors())
    if (!causal::may_be_reference(dots)) into.join(actor, dots);
}

}  // namespace

std::optional<std::string_view> WatchPosition::check(const Findings& found) {
  const History& now = found.history;
  const History before = history.value_or(History{now.lineage, now.latest_wins});
  if (found.holds_known && found.keeps_history) history = now;
  if (found.holds_unsettled) unsettled = {};
  if (is_new() || planted(Bug::position_never_expires)) return std::nullopt;

  if (before.lineage != now.lineage) return "the cluster was recovered, or members were removed by force";
  if (before.latest_wins != now.latest_wins) return "the bucket resolves conflicts differently now";
  // A replica that has not answered may have the writes. If it is removed, the partition's version changes.
  const bool may_be_elsewhere = !found.heard_all && (before.version == now.version || !found.keeps_history);
  if (!found.holds_known && !may_be_elsewhere) return "the replicas lack writes that they had, as after a rollback";
  // If that replica stays down, queries lack its writes, and so must the copy. A restart should take less time.
  constexpr std::uint64_t missing_ms_max = 30'000;
  if (found.holds_known)
    missing_since = {};
  else if (missing_since.unix_ms == 0 || found.time.unix_ms < missing_since.unix_ms)
    missing_since = found.time;
  else if (found.time.unix_ms - missing_since.unix_ms > missing_ms_max)
    return "it may have delivered writes whose only replica is down";
  if (!first_pass && found.lacks_deletes)
    return "there may have been deletes since its position, and their tombstones are reaped";
  return std::nullopt;
}

void WatchPosition::add_known(const causal::Seen& dots) { join_without_references(known, dots); }

void WatchPosition::add_delivered(causal::Dot dot) {
  if (dot.n == causal::reference_to(0).n) known.add(dot);
}

void WatchPosition::add_unsettled(const std::vector<causal::Dot>& dots) {
  // Beside a replica that is far behind, the set would grow with each page. Further dots only make an expiry likelier.
  constexpr std::size_t gaps_max = 512;
  for (const causal::Dot dot : dots) unsettled.add(dot);
  for (const auto& [actor, counters] : unsettled.actors())
    if (counters.gaps().count > gaps_max) unsettled.join(actor, counters.filled());
}

void WatchPosition::advance(BytesView sort_key, const causal::Seen& delivered) {
  // A dot may belong to an item of any page, so it has passed only if the replicas of every page had seen it.
  passed = reached.empty() || planted(Bug::watch_skips_ahead) ? delivered : passed.intersection(delivered);
  reached = sort_key;
  add_known(delivered);
  if (!reached.empty()) return;
  join_without_references(passed, covered);
  covered = std::exchange(passed, {});
  first_pass = false;
}

void write_position(ByteWriter& out, const WatchPosition& position) {
  out.sized_bytes(causal::encode(position.covered));
  out.sized_bytes(position.reached);
  out.sized_bytes(causal::encode(position.passed));
  out.byte(position.first_pass ? 1 : 0);
  if (const auto& history = position.history) {
    out.varint(history->lineage.value);
    out.byte(history->latest_wins ? 1 : 0);
    out.varint(history->version.value);
    causal::Seen implied;
    join_without_references(implied, position.covered);
    out.sized_bytes(causal::encode(implied.covers(position.known) ? causal::Seen() : position.known));
    out.byte(position.is_behind ? 1 : 0);
    out.varint(position.missing_since.unix_ms);
    if (!position.unsettled.empty()) out.sized_bytes(causal::encode(position.unsettled));
  }
}

std::optional<WatchPosition> read_position(BytesView bytes) {
  ByteReader in(bytes);
  auto covered = causal::decode_seen(in.sized_bytes());
  const BytesView reached = in.sized_bytes();
  auto passed = causal::decode_seen(in.sized_bytes());
  const bool first_pass = in.byte() != 0;
  if (!covered || !passed) return std::nullopt;
  WatchPosition position{*std::move(covered), Bytes(reached), *std::move(passed), first_pass};
  if (!in.finished()) {
    position.history = WatchPosition::History{{in.varint()}, in.byte() != 0, {in.varint()}};
    auto known = causal::decode_seen(in.sized_bytes());
    position.is_behind = in.byte() != 0;
    position.missing_since = {in.varint()};
    auto unsettled = in.finished() ? causal::Seen() : causal::decode_seen(in.sized_bytes());
    if (!known || !unsettled || !in.finished()) return std::nullopt;
    position.known = *std::move(known);
    position.unsettled = *std::move(unsettled);
  }
  position.add_known(position.covered);
  position.add_known(position.passed);
  return position;
}

Bytes encode(const WatchPosition& position, const ring::ItemRange& range, const Secret& secret) {
  ByteWriter out(128);
  write_position(out, position);
  const Bytes body = std::move(out).take();
  const Mac mac = position_mac(body, range, secret);
  return Bytes(mac.begin(), mac.end()) + body;
}

Result<WatchPosition> decode_position(BytesView bytes, const ring::ItemRange& range, const Secret& secret) {
  if (bytes.empty()) return WatchPosition{};
  const auto foreign = [] {
    return fail(ErrorCode::invalid,
                "the position is not from a watch of this cluster, collection and range; begin without one");
  };
  ByteReader in(bytes);
  Mac mac{};
  std::ranges::copy(in.bytes(mac.size()), mac.begin());
  if (in.failed()) return foreign();
  if (!same_secret(mac, position_mac(in.rest(), range, secret))) {
    ring::ItemRange other = range;
    other.collection = ring::with_item_kind(range.collection, ring::classify(range.collection) == ring::KeyKind::item);
    if (!same_secret(mac, position_mac(in.rest(), other, secret))) return foreign();
    return std::unexpected(position_expired(item_kind_changed));
  }
  if (auto position = read_position(in.rest())) return *std::move(position);
  return foreign();
}

Error position_expired(std::string_view cause) {
  return {ErrorCode::position_expired, "the watch must start again, because " + std::string(cause) +
                                           ": discard what it has delivered, and watch without a position"};
}

}  // namespace starling::coordinator
