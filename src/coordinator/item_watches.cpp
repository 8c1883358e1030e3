#include "coordinator/item_watches.hpp"

#include "base/byte_stream.hpp"
#include "base/planted.hpp"

namespace starling::coordinator {

namespace {

ItemWatches::Key idle_key_of(const port::ItemWatchRequest& request) {
  const ring::ItemRange& range = request.range;
  ByteWriter out(64);
  for (const Bytes* part : {&range.collection, &range.start, &range.end}) out.sized_bytes(*part);
  for (const std::uint32_t option : {request.limit, request.r.number, std::uint32_t{std::to_underlying(request.r.kind)},
                                     std::uint32_t{request.names_only}, std::uint32_t{request.from_now}})
    out.varint(option);
  return {ring::token_of(range.collection), range.id(), std::move(out).take()};
}

bool waits_unchanged(const auto* group, Instant now) {
  return group != nullptr && group->state.is_unchanged && group->is_idle(now);
}

}  // namespace

Result<> ItemWatches::add(port::WaitingWatch watch, State state, Instant now, port::Outbox& out) {
  if (auto admitted = schedule_.admit(); !admitted) return admitted;
  Key key = idle_key_of(state.request);
  // The watches that one reply has answered come back with one position, and only the first needs a read.
  const Schedule::Group* idle = schedule_.find(key);
  if (waits_unchanged(idle, now) && idle->state.request.position == state.request.position) {
    schedule_.add(key, watch, watch.deadline);
    on_idle(watch.client, now);
  } else {
    key.position = state.request.position;
    schedule_.add(key, watch, now, std::move(state));
    schedule_.set_admitted(key);
  }
  arm_timer(out);
  return {};
}

void ItemWatches::on_changed(wire::ItemsChanged signal, Instant now, port::Outbox& out) {
  if (planted(Bug::watch_not_signalled)) return;
  const auto is_meant = [&](const Key& key) {
    return key.token == signal.collection && (signal.range == 0 || key.range == signal.range);
  };
  schedule_.wake({signal.collection, signal.range}, is_meant, now);
  arm_timer(out);
}

void ItemWatches::on_written(BytesView item, Instant now, port::Outbox& out) {
  const auto wake = [&](NodeId, wire::ItemsChanged signal) { on_changed(signal, now, out); };
  own_replica_.notify(item, std::cref(wake));
}

void ItemWatches::read_again(std::optional<NodeId> replica, const View& view, port::Outbox& out) {
  schedule_.read_again(replica, view);
  arm_timer(out);
}

std::optional<ItemWatches::Read> ItemWatches::begin_read(Instant now, port::Outbox& out) {
  auto key = schedule_.begin_read(now);
  if (!key) {
    armed_.erase(armed_.begin(), armed_.upper_bound(now));
    arm_timer(out);
    return std::nullopt;
  }
  State& state = schedule_.find(*key)->state;
  state.is_unchanged = false;
  // The subscription precedes the read, so each write is either read or signalled.
  own_replica_.add(state.request.range, {}, now);
  return Read{*std::move(key), state};
}

void ItemWatches::answer(const Key& key, const port::ClientReply& reply, Instant now, port::Outbox& out) {
  Schedule::Read read{reply};
  if (const auto* page = std::get_if<port::ScanReply>(&reply))
    for (const port::ScanReply::Item& item : page->items) {
      read.bytes += sizeof item + item.key.size();
      for (const Bytes& value : item.values) read.bytes += value.size();
    }
  const auto all = [](const port::WaitingWatch&) { return true; };
  schedule_.end_read(key, read, all, now, out);
  arm_timer(out);
}

void ItemWatches::keep_waiting(Read read, port::ScanReply empty_page, Instant now, port::Outbox& out) {
  read.state.is_unchanged = !empty_page.more;
  const Instant next = empty_page.more ? now : Schedule::never;
  Schedule::Group& group = *schedule_.find(read.key);
  group.state = std::move(read.state);
  if (read.key.position && !empty_page.more)
    for (const port::WaitingWatch& watch : group.watches) on_idle(watch.client, now);
  const auto none = [](const port::WaitingWatch&) { return false; };
  schedule_.end_read(read.key, {std::move(empty_page), 0, next}, none, now, out);
  if (read.key.position) join_idle_group(read.key, now);
  arm_timer(out);
}

void ItemWatches::join_idle_group(const Key& key, Instant now) {
  const Schedule::Group* own = schedule_.find(key);
  if (!waits_unchanged(own, now)) return;
  const Key idle_key{key.token, key.range, key.request};
  if (Schedule::Group* idle = schedule_.find(idle_key)) {
    WatchPosition& shared = idle->state.position;
    if (!waits_unchanged(idle, now) || shared.history != own->state.position.history) return;
    // The shared position covers only what both have delivered, and knows what either knows. A consumer may thus get an
    // item twice, but misses neither an item nor a rollback.
    shared.covered = shared.covered.intersection(own->state.position.covered);
    shared.add_known(own->state.position.known);
    shared.unsettled.join(own->state.position.unsettled);
    if (shared.missing_since.unix_ms == 0) shared.missing_since = own->state.position.missing_since;
    idle->state.request.position = own->state.request.position;
  }
  Schedule::Group group = schedule_.take(key);
  for (const port::WaitingWatch& watch : group.watches)
    schedule_.add(idle_key, watch, watch.deadline, std::exchange(group.state, {}));
}

void ItemWatches::arm_timer(port::Outbox& out) {
  const auto due = schedule_.due();
  if (!due || (!armed_.empty() && *armed_.begin() <= *due)) return;
  armed_.insert(*due);
  out.arm({port::Room::coordinator, timer}, *due);
}

}  // namespace starling::coordinator
