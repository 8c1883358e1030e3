#include "coordinator/item_watches.hpp"

#include "base/ensure.hpp"
#include "base/planted.hpp"

namespace starling::coordinator {

namespace {

constexpr std::size_t item_watches_max = 100'000;
/// Bounds the memory for the pages, when one write wakes thousands.
constexpr std::size_t item_watch_reads_max = 64;

}  // namespace

Result<> ItemWatches::add(Watch watch, Instant now, port::Outbox& out) {
  if (watches_.size() == item_watches_max)
    return fail(ErrorCode::overloaded, "this node holds 100,000 watches of collections; ask another node");
  const Id id = watch.id = {ring::token_of(watch.request.range.collection), ++serial_};
  schedule(watches_.emplace(id, std::move(watch)).first->second, now, out);
  return {};
}

void ItemWatches::on_changed(Token collection, Instant now, port::Outbox& out) {
  if (planted(Bug::watch_not_signalled)) return;
  for (auto next = watches_.lower_bound({collection, 0}); next != watches_.end() && next->first.first == collection;
       ++next)
    if (now < next->second.next_read) schedule(next->second, now, out);
}

void ItemWatches::read_again(std::optional<NodeId> replica, const View& view, port::Outbox& out) {
  for (auto& [id, watch] : watches_)
    if (!replica || view.ring.owns(*replica, view.ring.partition_of(id.first))) schedule(watch, view.now, out);
}

void ItemWatches::refuse_all(const Error& error, port::Outbox& out) {
  for (const auto& [at, id] : std::exchange(schedule_, {}))
    out.answer(watches_.extract(id).mapped().client, port::Failure{error, {}});
  for (auto& [id, watch] : watches_) watch.deadline = {};
}

ItemWatches::Watch* ItemWatches::next_due(Instant now, port::Outbox& out) {
  if (!may_begin_read() || schedule_.begin()->first > now) {
    armed_.erase(armed_.begin(), armed_.upper_bound(now));
    arm_timer(out);
    return nullptr;
  }
  Watch& watch = watches_.at(schedule_.extract(schedule_.begin()).value().second);
  watch.reading = true;
  watch.next_read = {Duration::max()};
  return &watch;
}

void ItemWatches::on_unchanged(Watch& watch, port::Outbox& out) {
  ensure(std::exchange(watch.reading, false), "a watch has one read at a time");
  schedule(watch, watch.deadline, out);
}

void ItemWatches::on_answered(Watch& watch, port::Outbox& out) {
  ensure(watch.reading, "only a read answers a watch");
  watches_.erase(Id(watch.id));
  arm_timer(out);
}

void ItemWatches::schedule(Watch& watch, Instant at, port::Outbox& out) {
  schedule_.erase({watch.next_read, watch.id});
  watch.next_read = std::min(watch.next_read, at);
  if (!watch.reading) schedule_.emplace(watch.next_read, watch.id);
  arm_timer(out);
}

bool ItemWatches::may_begin_read() const {
  return !schedule_.empty() && watches_.size() - schedule_.size() < item_watch_reads_max;
}

void ItemWatches::arm_timer(port::Outbox& out) {
  if (!may_begin_read()) return;
  const Instant due = schedule_.begin()->first;
  if (!armed_.empty() && *armed_.begin() <= due) return;
  armed_.insert(due);
  out.arm({port::Room::coordinator, timer}, due);
}

}  // namespace starling::coordinator
