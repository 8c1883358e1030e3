#pragma once

#include <cstdint>
#include <utility>

#include "base/time.hpp"

namespace starling::runtime {

/// Bounds the rate of log lines that anybody on the network can cause: `lines` per `period`.
class LogLimit {
 public:
  explicit LogLimit(std::uint32_t lines = 10, Duration period = 10s) : lines_(lines), period_(period) {}

  /// Returns whether a line may be written now; otherwise counts it as suppressed.
  bool admit(Instant now) {
    if (seen_ == 0 || now - since_ >= period_) {
      since_ = now;
      seen_ = 0;
    }
    if (++seen_ <= lines_) return true;
    if (suppressed_++ == 0) first_suppressed_ = now;
    return false;
  }

  /// Returns the number of suppressed lines that are due to be reported, and forgets them. It is nonzero at most once
  /// per period. Call it periodically.
  std::uint64_t take_suppressed(Instant now) {
    return now - first_suppressed_ >= period_ ? std::exchange(suppressed_, 0) : 0;
  }

 private:
  std::uint64_t lines_;
  Duration period_;
  Instant since_;
  Instant first_suppressed_;
  std::uint64_t seen_ = 0;
  std::uint64_t suppressed_ = 0;
};

}  // namespace starling::runtime
