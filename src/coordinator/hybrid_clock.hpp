#pragma once

#include <algorithm>
#include <cstdint>

#include "base/cluster_time.hpp"

namespace starling::coordinator {

/// Hybrid logical time: the wall clock's milliseconds above 16 logical bits, and always later
/// than what it said before, however the wall clock jumps. Kulkarni et al. 2014.
class HybridClock {
 public:
  static std::uint64_t unix_ms(std::uint64_t time) { return time >> 16; }

  std::uint64_t tick(WallTime wall) { return last_ = std::max(wall.unix_ms << 16, last_ + 1); }
  /// Moves a time into the cluster's bounds, so that a clock that is or was wrong does not win every tie.
  static std::uint64_t bounded(std::uint64_t time, const ClusterTime& bounds) {
    if (!bounds.latest) return time;
    return std::min(std::max(unix_ms(time), bounds.earliest.unix_ms), bounds.latest->unix_ms) << 16 | (time & 0xffff);
  }

 private:
  std::uint64_t last_{};
};

}  // namespace starling::coordinator
