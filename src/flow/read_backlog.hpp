#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/time.hpp"
#include "port/outbox.hpp"

namespace starling::flow {

/// Predicts how long a read will wait for the disk. Reads finish in any order, and most need no disk at all, so they
/// have no Window. They are counted, and while there are many, one at a time is timed.
class ReadBacklog {
 public:
  /// `write`: the last write that is under way. Reads may wait for its commit and then finish all at once, so that
  /// wait says nothing about the time per read.
  void on_submitted(port::Ticket ticket, Instant now, const std::optional<port::Ticket>& write = {}) {
    if (++outstanding_ > outstanding_min) on_backlog(ticket, now, write);
  }
  void on_written(port::Ticket write, Instant now) {
    if (sample_ && sample_->write == write) sample_->timed_from = std::min(sample_->timed_from, now);
  }
  /// May also be called for an answer of which it is unknown whether it belongs to a read.
  void on_answered(port::Ticket ticket, Instant now) {
    outstanding_ -= outstanding_ > 0 ? 1 : 0;
    if (sample_ && sample_->ticket == ticket) end_sample(now);
    if (outstanding_ == outstanding_min) shrank_ = now;
    if (outstanding_ == outstanding_drained) on_drained(now);
  }

  /// Returns whether many reads wait, and a further one would wait for longer than this.
  bool exceeds(Duration wait, Instant now) const { return outstanding_ > outstanding_min && delay(now) > wait; }
  Duration delay(Instant now) const;

 private:
  /// Fewer reads are no backlog, however slow they are: they may wait for one bad sector, or for one commit.
  static constexpr std::int64_t outstanding_min = 32;
  static constexpr std::int64_t outstanding_drained = 8;

  struct Sample {
    port::Ticket ticket;
    std::optional<port::Ticket> write;
    Instant submitted;
    Instant timed_from;
    std::int64_t ahead{};

    Duration time_per_read(Instant now) const;
  };

  void on_backlog(port::Ticket ticket, Instant now, const std::optional<port::Ticket>& write);
  void end_sample(Instant now);
  void on_drained(Instant now);
  bool is_measured(Instant now) const;

  std::int64_t outstanding_{};
  std::optional<Sample> sample_;
  Duration time_per_read_{};
  std::optional<Instant> measured_;  ///< when `time_per_read_` was
  Instant shrank_;                   ///< when the reads last fell to `outstanding_min`
};

}  // namespace starling::flow
