#include "flow/transfer_pacer.hpp"

#include <algorithm>
#include <cmath>

#include "base/ensure.hpp"
#include "flow/control.hpp"

namespace starling::flow {

void TransferPacer::set_floor(std::uint64_t rate, std::uint32_t replicas) {
  floor_ = rate;
  replicas_ = replicas;
}

void TransferPacer::on_request(ring::KeyKind kind, Instant now) {
  if ((!ring::holds_plain_values(kind) && !ring::is_register(kind)) || ++requests_ < requests_min) return;
  if (now - counted_from_ <= period) paced_until_ = now + period;
  requests_ = 0;
  counted_from_ = now;
}

void TransferPacer::on_peer_request(ring::KeyKind kind, Instant now) {
  if (kind == ring::KeyKind::chunk) shared_until_ = now + period;
  on_request(kind, now);
}

bool TransferPacer::has_space(Instant now) const {
  if (now >= paced_until_ || now >= floor_due_) return true;
  return now >= crowded_until_ && in_progress_ < std::round(window_) && (now >= window_due_ || in_progress_ == 0);
}

std::optional<FairQueue::Request> TransferPacer::take_next(Instant now, bool lane_is_free) {
  if (held_.empty()) return std::nullopt;
  // The chunks of one piece may wait one after another, and share its timeout.
  const Duration wait = std::min(wait_max, held_.front().demand.timeout / 16);
  if (!(lane_is_free && has_space(now)) && now < held_.front().arrived + wait) return std::nullopt;
  FairQueue::Request next = std::move(held_.front());
  held_.pop_front();
  return next;
}

Duration TransferPacer::time_at_floor(std::uint64_t bytes, Instant now) const {
  return Duration(1'000'000'000 * bytes * (now < shared_until_ ? replicas_ : 1) / floor_);
}

std::uint32_t TransferPacer::on_begun(Instant now) {
  // A chunk that was due between two timers does not delay the next one.
  floor_due_ = std::clamp(floor_due_, now - Control::tick_period, now) + time_at_floor(ring::chunk_bytes, now);
  // A whole window that began at once would share each commit, and leave all other disks idle meanwhile.
  window_due_ = std::clamp(window_due_, now - base_ / 4, now) + std::chrono::duration_cast<Duration>(base_ / window_);
  return ++in_progress_;
}

void TransferPacer::on_ended(const Ended& chunk, Instant now) {
  ensure(in_progress_ > 0, "a chunk ends once");
  --in_progress_;
  if (chunk.bytes < ring::chunk_bytes) {
    floor_due_ = floor_due_ - time_at_floor(ring::chunk_bytes - chunk.bytes, now);
    return;
  }
  std::optional<Duration>& known = bases_[chunk.is_read];
  if (!known && chunk.in_progress > 1) return;
  Duration& base = known ? *known : known.emplace(chunk.latency);
  if (chunk.in_progress == 1 || chunk.latency < base) base += (chunk.latency - base) / 4;
  base_ = base;

  // A chunk may just have missed a commit, or met the jitter of a long link.
  const Duration tolerated = std::max(delay_target, base / 2);
  // By Little's law, so many chunks would have had the tolerated queue.
  const double factor = std::chrono::duration<double>(base + tolerated) / std::max<Duration>(chunk.latency, 1us);
  const double goal = chunk.in_progress * std::min(factor, 2.0);
  if (factor < 1 || goal > window_) window_ = std::max(1.0, window_ + (goal - window_) / 4);
}

}  // namespace starling::flow
