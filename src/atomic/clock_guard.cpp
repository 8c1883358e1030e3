#include "atomic/clock_guard.hpp"

#include <chrono>

#include "atomic/retention.hpp"
#include "base/planted.hpp"

namespace starling::atomic {

namespace {

constexpr Duration time_jump_min = 5s;
constexpr Duration stall_min = 2s;
/// A process reads what has arrived during a stall within this time.
constexpr Duration backlog_time = 2s;

}  // namespace

void ClockGuard::observe(const port::View& view) {
  const Duration elapsed = view.now - last_;
  const std::uint64_t now_ms = view.time.earliest.unix_ms;
  if (!view.time.latest || now_ms > last_ms_ + (elapsed + time_jump_min) / 1ms) {
    steady_since_ = view.now;
    was_reset_ |= is_known_;
  }
  is_known_ = view.time.latest.has_value();
  if (steady_since_ == view.now || view.ring.members().size() > 1)
    set_back_ms_ = 0;
  else if (now_ms + time_jump_min / 1ms < last_ms_)
    set_back_ms_ = last_ms_ - now_ms;
  if (elapsed > stall_min) {
    if (last_ > stall_ended_ + backlog_time) stall_began_ = last_;
    stall_ended_ = view.now;
  }
  last_ = view.now;
  last_ms_ = now_ms;
}

bool ClockGuard::is_steady() const {
  return last_ - steady_since_ >= std::chrono::milliseconds(retry_window_ms) || planted(Bug::forgotten_by_clock_jump);
}

void ClockGuard::add_stall(wire::AtomicOperation& operation) const {
  const bool has_backlog = stall_began_ < stall_ended_ && last_ <= stall_ended_ + backlog_time;
  if (has_backlog && operation.request_id != 0 && !planted(Bug::stall_overlooked))
    operation.retry_age_ms = operation.retry_age_ms.value_or(0) + (last_ - stall_began_) / 1ms;
}

}  // namespace starling::atomic
