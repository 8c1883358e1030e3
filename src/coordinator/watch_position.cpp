#include "coordinator/watch_position.hpp"

#include <utility>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"
#include "causal/abbreviation.hpp"
#include "causal/codec.hpp"
#include "coordinator/contexts.hpp"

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
  into.join(causal::without_references(other));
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
  out.sized_bytes(causal::encode_compact(position.covered));
  out.sized_bytes(position.reached);
  out.sized_bytes(causal::encode_compact(position.passed));
  out.byte(position.first_pass ? 1 : 0);
  if (const auto& history = position.history) {
    out.varint(history->lineage.value);
    out.byte(history->latest_wins ? 1 : 0);
    out.varint(history->version.value);
    const causal::Seen implied = causal::without_references(position.covered);
    out.sized_bytes(causal::encode_compact(implied.covers(position.known) ? causal::Seen() : position.known));
    out.byte(position.is_behind ? 1 : 0);
    out.varint(position.missing_since.unix_ms);
    if (!position.unsettled.empty()) out.sized_bytes(causal::encode_compact(position.unsettled));
  }
}

Result<WatchPosition> read_position(BytesView bytes, const KnownBaselines& known) {
  ByteReader in(bytes);
  bool lacks_baseline = false;
  const auto read_seen = [&] {
    auto seen = causal::decode_seen(in.sized_bytes(), known.baselines);
    lacks_baseline |= !seen && seen.error().code == ErrorCode::not_ready;
    in.require(seen.has_value());
    return std::move(seen).value_or(causal::Seen());
  };
  WatchPosition position{read_seen(), Bytes(in.sized_bytes()), read_seen(), in.byte() != 0};
  if (!in.rest().empty()) {
    position.history = WatchPosition::History{{in.varint()}, in.byte() != 0, {in.varint()}};
    position.known = read_seen();
    position.is_behind = in.byte() != 0;
    position.missing_since = {in.varint()};
    if (!in.rest().empty()) position.unsettled = read_seen();
  }
  if (lacks_baseline && known.are_all) return fail(ErrorCode::position_expired, "the cluster was rolled back");
  if (lacks_baseline) return fail(ErrorCode::not_ready, missing_baseline_message);
  if (!in.finished()) return fail(ErrorCode::malformed, "malformed position");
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

Result<WatchPosition> decode_position(BytesView bytes, const ring::ItemRange& range, const Secret& secret,
                                      const KnownBaselines& known) {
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
  auto position = read_position(in.rest(), known);
  if (position || position.error().code == ErrorCode::not_ready) return position;
  if (position.error().code == ErrorCode::malformed) return foreign();
  return std::unexpected(position_expired(position.error().message));
}

Error position_expired(std::string_view cause) {
  return {ErrorCode::position_expired, "the watch must start again, because " + std::string(cause) +
                                           ": discard what it has delivered, and watch without a position"};
}

}  // namespace starling::coordinator
