#include "transport/keepalive.hpp"

#include <algorithm>
#include <utility>

#include "base/planted.hpp"

namespace starling::transport {

namespace {

constexpr Duration ping_after = 500ms;
constexpr Duration silent_after = 1750ms;
constexpr Duration busy_after_request = 10s;

}  // namespace

void Keepalive::on_bytes() {
  silence_ = {};
  asked_ = awaits_input_ = false;
}

void Keepalive::on_answer() {
  answers_ = true;
  awaits_answer_ = false;
}

void Keepalive::on_sent(bool for_client) {
  awaits_input_ = true;
  if (for_client) busy_for_ = busy_after_request;
}

void Keepalive::on_ping(std::int64_t sent) {
  awaits_answer_ = true;
  if (std::exchange(asked_, true)) return;
  before_ping_ = sent;
  silence_ = std::min(silence_, ping_after);  // an idle peer had no reason to speak
}

Keepalive::Verdict Keepalive::poll(Instant now, std::int64_t sent, std::int64_t arrived) {
  // A ping may be queued behind a large frame. Only progress ahead of the ping shows liveness.
  const bool progressed = arrived > std::exchange(arrived_, arrived);
  if (progressed && arrived < before_ping_) silence_ = {};
  const Duration elapsed = std::min(now - std::exchange(polled_, now), poll_gap_max);
  silence_ += elapsed;
  busy_for_ -= std::min(busy_for_, elapsed);
  if (asked_)
    return answers_ && silence_ >= silent_after && !planted(Bug::silent_link_kept) ? Verdict::give_up : Verdict::none;
  // Ping a new peer at once, so that the timeout applies as early as possible.
  if (answers_ && (!in_use() || silence_ < ping_after)) return Verdict::none;
  on_ping(sent);
  return Verdict::ask;
}

Duration Keepalive::unchecked_for() const { return in_use() || silence_ < ping_after ? Duration::zero() : silence_; }

}  // namespace starling::transport
