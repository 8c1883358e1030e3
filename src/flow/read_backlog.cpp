#include "flow/read_backlog.hpp"

#include <algorithm>

namespace starling::flow {
namespace {

/// A faster read has found its row in memory, or a disk without a queue.
constexpr Duration latency_min = 20ms;
/// A longer commit means that the disk is in trouble, and reads should go to another replica.
constexpr Duration commit_wait_max = 500ms;
constexpr Duration measurement_lifetime = 1s;

}  // namespace

Duration ReadBacklog::Sample::time_per_read(Instant now) const {
  return now < timed_from + latency_min ? Duration() : (now - timed_from) / ahead;
}

void ReadBacklog::on_backlog(port::Ticket ticket, Instant now, const std::optional<port::Ticket>& write) {
  // Reads that are submitted together may also finish together, so only the last shows the time per read.
  if (sample_ && sample_->submitted != now) return;
  sample_ = {ticket, write, now, write ? now + commit_wait_max : now, outstanding_};
}

void ReadBacklog::end_sample(Instant now) {
  const Duration measured = sample_->time_per_read(now);
  sample_.reset();
  if (measured == Duration()) return;
  time_per_read_ = measured;
  measured_ = now;
}

/// One slow read cannot tell a slow disk from a disk that has paused. The pace at which the backlog ends can.
void ReadBacklog::on_drained(Instant now) {
  time_per_read_ = std::min(time_per_read_, (now - shrank_) / (outstanding_min - outstanding_drained));
}

bool ReadBacklog::is_measured(Instant now) const { return measured_ && now < *measured_ + measurement_lifetime; }

Duration ReadBacklog::delay(Instant now) const {
  // The answer of the timed read may be waiting for the event loop, so its wait says little about many further reads.
  const Duration timed =
      sample_ ? std::min(outstanding_, 2 * sample_->ahead) * sample_->time_per_read(now) : Duration();
  return std::max(timed, is_measured(now) ? outstanding_ * time_per_read_ : Duration());
}

}  // namespace starling::flow
