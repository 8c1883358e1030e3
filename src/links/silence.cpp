#include "links/silence.hpp"

#include <algorithm>
#include <utility>

#include "base/planted.hpp"

namespace starling::links {

namespace {

constexpr Duration ask_after = 500ms;
constexpr Duration silent_after = 1750ms;
/// A longer gap between polls means that this process was paused, which must not count against the peer.
constexpr Duration look_max = 500ms;

}  // namespace

void Silence::on_bytes() {
  silence_ = {};
  asked_ = false;
}

Silence::Verdict Silence::look(Instant now, std::int64_t sent, std::int64_t arrived) {
  // A ping may be queued behind a large frame. Only progress ahead of the ping shows liveness.
  const bool gets_on = arrived > std::exchange(arrived_, arrived);
  if (gets_on && arrived < before_question_) silence_ = {};
  silence_ += std::min(now - std::exchange(looked_, now), look_max);
  if (answers_ && silence_ >= silent_after && !planted(Bug::silent_link_kept)) return Verdict::give_up;
  // Ping a new peer at once, so that the timeout applies as early as possible.
  const bool is_due = silence_ >= ask_after || !answers_;
  if (!is_due || std::exchange(asked_, true)) return Verdict::none;
  before_question_ = sent;
  return Verdict::ask;
}

}  // namespace starling::links
