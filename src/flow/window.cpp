#include "flow/window.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "base/planted.hpp"

namespace starling::flow {
namespace {

constexpr Duration base_period = 10s;
constexpr Duration stall_min = 250ms;
constexpr Duration pause_max = 500ms;
constexpr Duration report_length = 1ms;
constexpr std::uint64_t growth = 3;

double seconds_of(Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace

Window::Window(const Limits& limits) : limits_(limits), ceiling_(limits.initial) { resize({}); }

void Window::reset() {
  // Each Reservation still releases its work.
  const std::uint64_t reserved = reserved_;
  *this = Window(limits_);
  reserved_ = reserved;
}

void Window::mark(std::uint64_t number, Instant now) {
  ensure(marks_.empty() || marks_.back().number < number, "the numbers of marks grow");
  marked_ = sent_;
  marked_at_ = now;
  if (marks_.empty()) done_at_ = now;
  marks_.push_back({number, sent_, in_flight(), load(), now, done_at_});
  if (marks_.size() == 1) expect_next_mark();
}

void Window::on_reached(std::uint64_t number, Instant now) {
  // The number may come from a peer: twice, or from before a reset(). Only an outstanding mark frees space.
  const auto mark = std::ranges::lower_bound(marks_, number, {}, &Mark::number);
  if (mark == marks_.end() || mark->number != number) return;
  ensure(done_ <= mark->offset && mark->offset <= sent_, "work is done once, and after it was sent");
  done_ = mark->offset;
  if (!planted(Bug::slow_disk_called_hung)) longest_pause_ = std::clamp(now - done_at_, longest_pause_, pause_max);
  done_at_ = now;
  measure(*mark, now);
  marks_.erase(marks_.begin(), std::next(mark));
  // A batch is reported piece by piece. A mark that was set meanwhile has not waited for the rest of that batch.
  for (auto later = marks_.rbegin(); later != marks_.rend() && now < later->at + report_length; ++later)
    later->ahead = later->offset - done_;
  resize(now);
  if (!marks_.empty()) expect_next_mark();
}

void Window::expect_next_mark() {
  // Large work takes its time. The bound is for a rate that was measured on a few bytes.
  const Mark& next = marks_.front();
  const Duration service = next.ahead > limits_.min ? 2 * time_for(next.ahead) : Duration();
  // So does the work of others, which only the recent pauses show.
  const Duration pause = std::max(longest_pause_, base_.value_or(limits_.base_max));
  stalled_at_ = std::max(next.at, done_at_) + stall_min + 2 * pause + std::min<Duration>(service, next.ahead * 1us);
}

void Window::measure(const Mark& mark, Instant now) {
  const Duration latency = std::max<Duration>(now - mark.at, 1us);
  const Duration bounded = std::min(latency, limits_.base_max);
  if (mark.ahead + in_flight() <= limits_.min / 8) idle_latency_ = bounded;
  // So little work cannot have caused the delay. Later work counts, since a disk may have committed it together.
  // A larger base widens the window, so only the smallest window may hold more than the minimum.
  const bool is_light = node_load_ != Load::light
                            ? mark.ahead <= limits_.min / 16
                            : mark.ahead + in_flight() <= (size_ == limits_.min ? 3 : 1) * limits_.min;
  const bool has_slowed = is_light && latency > unqueued() + delay() / 4;
  base_ = has_slowed ? bounded : std::min(base_.value_or(bounded), bounded);
  next_base_ = has_slowed ? bounded : std::min(next_base_.value_or(bounded), bounded);

  // The delivery rate. Without a queue the resource may be faster than that.
  const double rate = static_cast<double>(mark.ahead) / seconds_of(std::max(latency, now - mark.served_from));
  const bool has_queued = latency > unqueued() * 5 / 4 + limits_.delay / 8 || latency > unqueued() + delay() / 2;
  if (rate_ && !has_queued && !limits_.works_in_batches && mark.load >= mark.ahead + size_ / 4) {
    // Reservations fill the window, and keep the resource from showing its rate. A batch would hide a queue.
    rate_ = std::clamp(static_cast<double>(mark.load) / seconds_of(latency), *rate_, 2 * *rate_);
  } else if (rate_ && rate > *rate_) {
    if (mark.ahead >= size_ / 4) rate_ = rate;  // of less work, too much may have been done before the mark
  } else if (has_queued && mark.ahead > (rate_ ? limits_.min / 16 : 0)) {  // less has waited for the work of others
    // Too little work to keep the resource busy through the base only bounds its rate, by the time in the queue.
    const bool was_idle = rate_ && mark.load < size_ / 2;
    const double most =
        was_idle ? std::min(*rate_, static_cast<double>(mark.ahead) / seconds_of(latency - base())) : rate;
    rate_ = (std::min(rate_.value_or(most), 3 * most) + most) / 2;
  }

  if (growth * mark.load < ceiling_ / 2) return;
  ceiling_ = std::clamp(growth * mark.load, ceiling_, limits_.max);
  ceiling_used_ = now;
}

void Window::poll(Instant now) {
  longest_pause_ = longest_pause_ * 3 / 4;
  if (now >= ceiling_used_ + 1s) ceiling_ = std::max(limits_.initial, ceiling_ / 2);
  if (now >= period_began_ + base_period && next_base_) {
    base_ = node_load_ == Load::heavy ? std::min(*next_base_, base() + delay() / 4) : *next_base_;
    next_base_.reset();
    period_began_ = now;
    draining_until_ = now + base() + delay();  // or a lasting queue would become the next base
  }
  resize(now);
}

void Window::resize(Instant now) {
  const auto size_for = [&](Duration queue, std::uint64_t ceiling) {
    const double by_rate = rate_ ? *rate_ * seconds_of(unqueued() + queue) / (now < draining_until_ ? 2 : 1) : ceiling;
    // A window never closes: without work it would measure nothing, and could not open again.
    return std::max(limits_.min, static_cast<std::uint64_t>(std::min<double>(by_rate, ceiling)));
  };
  size_ = size_for(delay(), ceiling_);
  background_size_ = std::min(size_for(delay() / 2, ceiling_), size_ * 3 / 4);
}

Duration Window::time_for(std::uint64_t work) const {
  constexpr double seconds_max = 3600;
  if (!rate_) return {};
  const std::chrono::duration<double> time(std::min(static_cast<double>(work) / *rate_, seconds_max));
  return std::chrono::duration_cast<Duration>(time);
}

}  // namespace starling::flow
