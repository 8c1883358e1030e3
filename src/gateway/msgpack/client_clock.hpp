#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "base/time.hpp"

namespace starling::gateway {

/// Estimates how long a connection's requests were in transit, from the client's `clock` notifications. Each says how
/// long the connection has lasted for the client. The two clocks need not agree, only run at about the same rate.
class ClientClock {
 public:
  /// A later write is not executed: the replicas may have forgotten its retry (repair::Config::retry_record_life).
  static constexpr Duration delay_max = 90s;

  explicit ClientClock(Instant connected) : sent_(connected) {}

  void on_reading(Duration reading, Instant now) {
    constexpr int drift_max = 1000;  // one part in so many
    const Duration elapsed = std::max(reading - reading_.value_or(Duration()), Duration());
    sent_ = std::min(sent_ + elapsed + elapsed / drift_max, now);
    reading_ = reading;
    is_fresh_ = true;
  }

  /// Returns the delay of a request that is read now, or zero if the client sends no readings.
  Duration delay(Instant now) const { return reading_ ? now - sent_ : Duration(); }

  /// Reports that the connection has too many requests in flight, so that further ones wait unread.
  void on_paused(Instant now) {
    if (now >= backlog_until_) backlog_began_ = now;
    backlog_until_ = now + 2s;
  }

  /// Returns the part of its delay that the next request has spent behind the connection's earlier ones. Only some
  /// clients also date their reads.
  Duration on_request(bool writes, Instant now) {
    dates_reads_ |= std::exchange(is_fresh_, false) && !writes;
    if (now >= backlog_until_ || !(writes || dates_reads_)) return {};
    return std::min(delay(now), now - backlog_began_);
  }

 private:
  std::optional<Duration> reading_;
  Instant sent_;     ///< when the client sent that reading, by this node's clock
  bool is_fresh_{};  ///< no request has followed it
  bool dates_reads_{};
  Instant backlog_began_;
  Instant backlog_until_;
};

}  // namespace starling::gateway
