#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/ensure.hpp"
#include "base/time.hpp"

namespace starling::flow {

/// Decides how much work may be under way at one resource: enough to keep it busy, and little enough to keep its queue
/// short. The unit of work is the caller's, such as bytes.
///
/// The caller follows some of the work with a *mark*, and reports when the resource has reached it. Each mark measures
/// a latency and a rate. The lowest latency is the resource's *base*, and anything above it is time spent in a queue.
/// As in BBR (Cardwell et al. 2016), the window is the rate times the sum of the base and a tolerated queueing delay.
/// Until a queue has formed the rate is unknown, and the window grows with its use, as in TCP's slow start.
class Window {
 public:
  struct Limits {
    std::uint64_t min{};
    std::uint64_t initial{};
    std::uint64_t max{};
    Duration delay{};  ///< tolerated in the queue; as much as the base, if that is longer
    /// Longer latencies work, but not at the resource's rate. The bound keeps a queue from passing as the base.
    Duration base_max = 300ms;
    bool works_in_batches{};  ///< new work waits for the end of the present batch, as with group commit
  };

  explicit Window(const Limits& limits);

  /// Records work that was handed to the resource.
  void on_sent(std::uint64_t work) { sent_ += work; }
  /// Records work that is admitted and will be sent soon, or takes that back.
  void reserve(std::uint64_t work) { reserved_ += work; }
  void release(std::uint64_t work) {
    ensure(work <= reserved_, "a reservation is released once");
    reserved_ -= work;
  }

  /// Returns whether so much work has followed the last mark that another is needed. That can also become true
  /// when the window shrinks, and the work would then fill it for ever.
  bool wants_mark() const { return unmarked() >= size_ / 8; }
  std::uint64_t unmarked() const { return sent_ - marked_; }
  /// Marks the end of the work so far. Numbers must grow.
  void mark(std::uint64_t number, Instant now);
  /// Reports that the work up to a mark is done. Ignores a number that is not outstanding.
  void on_reached(std::uint64_t number, Instant now);
  /// Reports that all work is done, also that after the last mark. No mark may be outstanding.
  void on_drained() {
    ensure(marks_.empty(), "a drained resource has reached every mark");
    done_ = marked_ = sent_;
  }
  /// Forgets the work under way and all measurements, but not the reservations.
  void reset();
  void set_base_max(Duration base_max) { limits_.base_max = base_max; }
  /// What the node's load says about a rise of the latency. While requests wait, even little work may have a queue. If
  /// they are many, the queue also outlasts the period after which the base is measured anew.
  enum class Load : std::uint8_t { light, waiting, heavy };
  void set_load(Load load) { node_load_ = load; }
  /// Ages the measurements. Call it about once a second.
  void poll(Instant now);

  std::uint64_t sent() const { return sent_; }
  std::uint64_t done() const { return done_; }
  std::uint64_t in_flight() const { return sent_ - done_; }
  std::uint64_t load() const { return in_flight() + reserved_; }
  std::uint64_t size() const { return size_; }
  /// Returns the smaller window of background work, which tolerates half of the delay.
  std::uint64_t background_size() const { return background_size_; }

  /// Returns the latency without a queue, or zero before the first measurement.
  Duration base() const { return base_.value_or(Duration()); }
  /// Returns how long even the smallest batch takes, or zero if the resource does not work in batches.
  Duration batch_time() const { return limits_.works_in_batches ? std::min(idle_latency_, base()) : Duration(); }
  /// Returns how long the resource needs for so much work, or zero while its rate is unknown.
  Duration time_for(std::uint64_t work) const;
  /// Returns the longest recent time between two signs of progress, up to half a second.
  Duration longest_pause() const { return longest_pause_; }
  bool has_mark() const { return !marks_.empty(); }
  /// Returns for how long the oldest outstanding mark has waited, or zero.
  Duration backlog_age(Instant now) const { return marks_.empty() ? Duration() : now - marks_.front().at; }
  /// Returns by how much that exceeds what the window is sized for.
  Duration excess_delay(Instant now) const { return backlog_age(now) - unqueued() - delay(); }
  /// Returns when the last mark was set.
  Instant marked_at() const { return marked_at_; }
  /// Returns whether the oldest mark is long overdue, with no progress meanwhile.
  bool is_stalled(Instant now) const { return !marks_.empty() && now >= stalled_at_; }

 private:
  struct Mark {
    std::uint64_t number{};
    std::uint64_t offset{};  ///< of the work that it follows
    std::uint64_t ahead{};   ///< the work that was under way then
    std::uint64_t load{};
    Instant at;
    Instant served_from;  ///< when the resource began with `ahead`
  };

  Duration delay() const { return std::max(limits_.delay, base()); }
  /// Returns the longest latency that shows no queue.
  Duration unqueued() const { return base() + batch_time(); }
  void measure(const Mark& mark, Instant now);
  void resize(Instant now);
  void expect_next_mark();

  Limits limits_;
  Load node_load_{};
  std::uint64_t sent_{};
  std::uint64_t marked_{};
  std::uint64_t done_{};
  std::uint64_t reserved_{};
  std::uint64_t size_{};
  std::uint64_t background_size_{};
  std::deque<Mark> marks_;
  Instant marked_at_;
  Instant done_at_;
  Instant stalled_at_;
  Duration longest_pause_{};  ///< between two signs of progress; it fades

  std::optional<double> rate_;  ///< per second
  std::uint64_t ceiling_{};     ///< follows the use, so that a rate that was never tried does not count
  Instant ceiling_used_;
  std::optional<Duration> base_;
  std::optional<Duration> next_base_;  ///< the lowest latency of the present period
  Duration idle_latency_{};            ///< of the last mark with next to no work around it
  Instant period_began_;
  Instant draining_until_;
};

}  // namespace starling::flow
