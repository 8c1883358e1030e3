#include "flow/peer.hpp"

#include <algorithm>

#include "base/planted.hpp"

namespace starling::flow {

void Peer::mark(std::uint64_t number, Instant now) {
  link.window.mark(number, now);
  replica.window.mark(number, now);
  marks_.emplace_back(number, now);
}

Duration Peer::on_ack(const wire::FlowAck& ack, Instant now) {
  link.window.on_reached(ack.number, now);
  replica.window.set_base_max(link.window.base());  // the rest is the queue of its disk
  if (ack.stored) replica.window.on_reached(ack.number, now);
  Duration longest{};
  for (; !marks_.empty() && marks_.front().first <= ack.number; marks_.pop_front()) {
    heard_to_ = marks_.front().second;
    acked_at_ = now;
    longest = std::max(longest, now - heard_to_);
    if (ack.busy || longest >= lag_max + link.window.base()) busy_at = now;
  }
  return longest;
}

void Peer::reset() {
  link = Gate(Resource::link, limits, &replica);
  replica.window.reset();
  marks_.clear();
}

bool Peer::lags(Instant now) const {
  const Window& window = replica.window;
  return window.in_flight() > window.size() && !planted(Bug::link_not_limited) &&
         (window.is_stalled(now) || window.time_for(window.in_flight()) > window.base() + lag_max);
}

bool Peer::hangs(Instant now) const { return replica.window.is_stalled(now) && !planted(Bug::hung_replica_awaited); }

bool Peer::is_saturated(Instant now) const {
  constexpr std::size_t marks_min = 4;  // one large message has one mark, and says little about the rate
  constexpr Duration read_delay_max = 300ms;
  if (marks_.size() < marks_min) return false;
  const Window& window = link.window;
  if (std::max(queue_delay(now), window.backlog_age(now) - window.base()) < limits.delay) return false;
  const Duration predicted = window.time_for(window.in_flight());
  return predicted == Duration() || predicted > window.base() + std::max(window.base(), read_delay_max);
}

Duration Peer::queue_delay(Instant now) const {
  if (now >= acked_at_ + mark_period) return {};
  return std::clamp<Duration>(acked_at_ - heard_to_ - link.window.base(), {}, lag_max);
}

Duration Peer::link_delay(Instant now) const {
  const Window& window = link.window;
  // No mark shows a backlog that has just begun.
  const Duration if_full = window.in_flight() > window.size() ? limits.delay : Duration();
  const Duration delay = std::max({queue_delay(now), window.backlog_age(now) - window.base(), link.delay(now)});
  return std::max(if_full, delay * (limits.delay / 1ms) / (std::max(limits.delay, window.base()) / 1ms));
}

}  // namespace starling::flow
