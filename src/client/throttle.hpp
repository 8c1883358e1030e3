#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>

#include "base/time.hpp"

/// Keeps a client from adding to an overload (docs/internals/overload.md). The Python library does the same.
namespace starling::client {

/// Limits the attempts in flight at a node, so that a burst waits in the client, where the whole timeout of a call
/// applies. The limit grows while the node answers quickly, and is halved when it refuses attempts as overloaded.
class NodeWindow {
 public:
  bool has_space() const { return static_cast<double>(in_flight_) < limit_; }
  void enter() { ++in_flight_; }
  void leave() { --in_flight_; }

  /// Call these before leave(). The refusals of attempts that were in flight together count once.
  void on_overloaded(Instant attempt_began, Instant now) {
    note_latency(now - attempt_began);
    if (attempt_began < lowered_) return;
    limit_ = std::max(limit_min, std::min(limit_, static_cast<double>(in_flight_)) / 2);
    lowered_ = now;
  }
  void on_success(Instant attempt_began, Duration attempt_timeout, Instant now) {
    note_latency(now - attempt_began);
    const bool is_quick = now - attempt_began < attempt_timeout / 4;
    if (!is_quick && limit_ > limit_initial)
      limit_ -= 0.5;
    else if (2 * static_cast<double>(in_flight_) >= limit_)
      limit_ += is_quick && attempt_began > lowered_ + 1s ? 1 : 1 / limit_;
  }
  /// Returns how much of its timeout a call must have left for an attempt.
  Duration time_needed(Duration timeout) const { return std::clamp(2 * latency_, timeout / 10, timeout / 2); }

  std::deque<std::uint32_t> waiting;  ///< the msgids of calls that may still wait for space
  std::deque<std::uint32_t> late;     ///< those of reads that get a place only if no other call wants it

 private:
  static constexpr double limit_min = 8;
  static constexpr double limit_initial = 128;  ///< twice what a node takes from one connection

  void note_latency(Duration latency) { latency_ = std::max(latency, latency_ - latency_ / 32); }

  std::size_t in_flight_{};
  double limit_ = limit_initial;
  Duration latency_{};  ///< a decaying maximum
  Instant lowered_;
};

/// Bounds the retries that fail, like gRPC's retry throttling: to a burst of 100, then ten a second and a tenth of the
/// successful calls. A retry that succeeds returns its token, so a failover is not held back.
class RetryBudget {
 public:
  bool take(Instant now) {
    add(tokens_per_second * std::chrono::duration<double>(now - refilled_).count());
    refilled_ = now;
    if (tokens_ < 1) return false;
    --tokens_;
    return true;
  }
  void on_success(bool took_token) { add(took_token ? 1.1 : 0.1); }

 private:
  static constexpr double tokens_max = 100;
  static constexpr double tokens_per_second = 10;

  void add(double tokens) { tokens_ = std::min(tokens_ + tokens, tokens_max); }

  double tokens_ = tokens_max;
  Instant refilled_;
};

}  // namespace starling::client
