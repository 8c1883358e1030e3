#include "links/keepalive.hpp"

#include <algorithm>
#include <utility>

#include "base/planted.hpp"

namespace starling::links {

namespace {

constexpr Duration ping_after = 500ms;
constexpr Duration silent_after = 1750ms;
/// A longer gap between polls means that this process was paused, which must not count against the peer.
constexpr Duration poll_gap_max = 500ms;

}  // namespace

void Keepalive::on_bytes() {
  silence_ = {};
  asked_ = false;
}

Keepalive::Verdict Keepalive::poll(Instant now, std::int64_t sent, std::int64_t arrived) {
  // A ping may be queued behind a large frame. Only progress ahead of the ping shows liveness.
  const bool progressed = arrived > std::exchange(arrived_, arrived);
  if (progressed && arrived < before_ping_) silence_ = {};
  silence_ += std::min(now - std::exchange(polled_, now), poll_gap_max);
  if (answers_ && silence_ >= silent_after && !planted(Bug::silent_link_kept)) return Verdict::give_up;
  // Ping a new peer at once, so that the timeout applies as early as possible.
  const bool is_due = silence_ >= ping_after || !answers_;
  if (!is_due || std::exchange(asked_, true)) return Verdict::none;
  before_ping_ = sent;
  return Verdict::ask;
}

}  // namespace starling::links
