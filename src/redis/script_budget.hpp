#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/time.hpp"

namespace starling::redis {

/// Keeps long scripts to a part of a node's time: a token bucket of steps. A step is about one Lua instruction.
class ScriptBudget {
 public:
  static constexpr std::uint64_t steps_max = 10'000'000;  ///< of one script
  static constexpr std::uint64_t free_steps = 20'000;     ///< a script may always take these

  void refill(Instant now) {
    constexpr std::uint64_t steps_per_us = 25;
    const auto elapsed_us = static_cast<std::uint64_t>(std::max(now - std::exchange(refilled_, now), Duration()) / 1us);
    tokens_ = std::min(capacity, tokens_ + elapsed_us * steps_per_us);
  }
  /// Returns how many steps the next script may take.
  std::uint64_t allowance() const { return std::min(steps_max, free_steps + tokens_); }
  void spend(std::uint64_t steps) { tokens_ -= std::min(tokens_, steps - std::min(steps, free_steps)); }

 private:
  /// A proposer runs a script twice: first to see whether it writes.
  static constexpr std::uint64_t capacity = 3 * steps_max;

  std::uint64_t tokens_ = capacity;
  Instant refilled_;
};

}  // namespace starling::redis
