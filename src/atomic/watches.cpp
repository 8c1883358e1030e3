#include "atomic/watches.hpp"

#include <algorithm>

#include "base/ensure.hpp"

namespace starling::atomic {

namespace {

constexpr std::size_t watches_max = 100'000;
constexpr std::size_t watch_reads_max = 256;
/// One read answers with copies of at most so many bytes. The other watches of the key wait for the next.
constexpr std::size_t fan_out_bytes_max = std::size_t{16} * 1024 * 1024;
constexpr Duration fan_out_pause = 50ms;

}  // namespace

void Watches::on_client(port::ClientToken client, port::AtomicRequest request, Step& step) {
  auto admitted = check_request(request, step.view.ring.policy());
  if (admitted && count_ == watches_max)
    admitted = fail(ErrorCode::overloaded, "this node holds 100,000 watches; ask another node");
  if (!admitted) return step.out.answer(client, port::Failure{std::move(admitted.error()), {}});
  ++count_;
  Watched& watched = keys_[request.key];
  watched.watches.push_back({client, *request.watched_version, step.view.now + *request.timeout});
  schedule(request.key, watched, step.view.now);
}

void Watches::schedule(const ring::Key& key, Watched& watched, Instant at) {
  schedule_.erase({watched.next_read, key});
  watched.next_read = std::min(watched.next_read, at);
  if (watched.covered == 0) schedule_.emplace(watched.next_read, key);
}

void Watches::on_message(const wire::AtomicChanged& changed, Step& step) {
  for (auto next = keys_.lower_bound({.bytes = {}, .token = changed.token});
       next != keys_.end() && next->first.token == changed.token; ++next)
    schedule(next->first, next->second, step.view.now);
}

void Watches::read_again(std::optional<NodeId> replica, Step& step) {
  for (auto& [key, watched] : keys_)
    if (!replica || step.view.ring.owns(*replica, step.partition_of(key))) schedule(key, watched, step.view.now);
}

std::optional<Instant> Watches::due() const {
  if (schedule_.empty() || keys_.size() - schedule_.size() >= watch_reads_max) return std::nullopt;
  return schedule_.begin()->first;
}

void Watches::poll(Step& step) {
  for (;;) {
    for (const auto& [key, reply] : router_.take_subscribed_reads()) on_read(key, reply, step);
    if (const auto at = due(); !at || *at > step.view.now) return;
    ring::Key key = std::move(schedule_.extract(schedule_.begin()).value().second);
    Watched& watched = keys_.at(key);
    watched.covered = watched.watches.size();
    watched.next_read = {Duration::max()};
    router_.read_and_subscribe(std::move(key), step);
  }
}

void Watches::on_read(const ring::Key& key, const port::ClientReply& reply, Step& step) {
  Watched& watched = keys_.at(key);
  ensure(watched.covered > 0, "a key has one read for its watches at a time");
  const Instant now = step.view.now;
  const auto* state = std::get_if<port::AtomicReply>(&reply);
  Instant next{Duration::max()};
  if (state != nullptr && state->expires != 0)
    next = now + std::chrono::milliseconds(std::min<std::uint64_t>(state->expires - state->now_ms, timeout_max / 1ms));
  std::size_t answers_left = fan_out_bytes_max / (1 + (state != nullptr ? state->value.size() : 0));
  std::vector<Watch> waiting;
  for (std::size_t i = 0; i < watched.watches.size(); ++i) {
    const Watch& watch = watched.watches[i];
    const bool ends =
        i < watched.covered && (state == nullptr || state->version != watch.version || now >= watch.deadline);
    if (ends && answers_left > 0) {
      step.out.answer(watch.client, reply);
      --answers_left;
      --count_;
    } else {
      waiting.push_back(watch);
      next = std::min(next, ends ? now + fan_out_pause : watch.deadline);
    }
  }
  watched.watches = std::move(waiting);
  watched.covered = 0;
  watched.watches.empty() ? void(keys_.erase(key)) : schedule(key, watched, next);
}

void Watches::refuse_all(const Error& error, Step& step) {
  for (auto& [key, watched] : keys_)
    for (const Watch& watch : std::exchange(watched.watches, {}))
      step.out.answer(watch.client, port::Failure{error, {}});
  std::erase_if(keys_, [](const auto& entry) { return entry.second.covered == 0; });
  schedule_.clear();
  count_ = 0;
}

}  // namespace starling::atomic
