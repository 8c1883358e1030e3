#pragma once

#include <algorithm>
#include <optional>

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
  }

  /// Returns the delay of a request that is read now, or zero if the client sends no readings.
  Duration delay(Instant now) const { return reading_ ? now - sent_ : Duration(); }

 private:
  std::optional<Duration> reading_;
  Instant sent_;  ///< when the client sent that reading, by this node's clock
};

}  // namespace starling::gateway
