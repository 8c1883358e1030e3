#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "base/time.hpp"

namespace starling::redis {

/// What the scripts of a node share. Above all it keeps long scripts to a part of the node's time: a token bucket of
/// steps. A step is about one Lua instruction.
///
/// A script that ran out of steps has wasted them. It gets more than its free steps again only once the bucket holds
/// several times as many. So an endless script soon runs only on a full bucket, and leaves most of that to others.
class ScriptBudget {
 public:
  static constexpr std::uint64_t steps_max = 10'000'000;  ///< of one script
  static constexpr std::uint64_t free_steps = 20'000;     ///< a script may always take these

  /// The steps that one run may take.
  struct Grant {
    std::uint64_t script{};  ///< a hash of its source
    std::uint64_t free{};
    std::uint64_t steps{};  ///< including the free ones
  };

  void refill(Instant now) {
    constexpr std::uint64_t steps_per_us = 25;
    const auto elapsed_us = static_cast<std::uint64_t>(std::max(now - std::exchange(refilled_, now), Duration()) / 1us);
    tokens_ = std::min(capacity, tokens_ + elapsed_us * steps_per_us);
  }

  /// Opening the key's value, of `value_bytes`, is free too: any command on that key costs as much.
  Grant grant(std::uint64_t script, std::uint64_t value_bytes = 0) const {
    const std::uint64_t free = free_steps + value_bytes;
    const auto wasted = wasted_.find(script);
    const bool waits = wasted != wasted_.end() && tokens_ < std::min(capacity, 4 * wasted->second);
    return {script, free, std::min(steps_max, free + (waits ? 0 : tokens_))};
  }

  /// Records a run that took `steps`, and was stopped for the lack of more if `exhausted`.
  void spend(const Grant& grant, std::uint64_t steps, bool exhausted) {
    tokens_ -= std::min(tokens_, steps - std::min(steps, grant.free));
    if (!exhausted && steps > grant.free) wasted_.erase(grant.script);
    if (!exhausted) return;
    if (wasted_.size() >= scripts_max && !wasted_.contains(grant.script))
      wasted_.erase(std::ranges::min_element(wasted_, {}, [](const auto& entry) { return entry.second; }));
    wasted_[grant.script] = std::max(wasted_[grant.script], steps);
  }

  /// Returns the TIME for a script: the present, but later than the last that this node has given, and than
  /// `key_last_us`. A time that lies far ahead came from a wrong clock, and does not count.
  std::uint64_t next_time_us(WallTime now, std::uint64_t key_last_us) {
    constexpr std::uint64_t lead_us_max = 60'000'000;
    const std::uint64_t now_us = now.unix_ms * 1000;
    const auto after = [&](std::uint64_t last_us) { return last_us < now_us + lead_us_max ? last_us + 1 : 0; };
    return last_time_us_ = std::max({now_us, after(last_time_us_), after(key_last_us)});
  }

 private:
  /// A proposer runs a script twice: first to see whether it writes.
  static constexpr std::uint64_t capacity = 3 * steps_max;
  static constexpr std::size_t scripts_max = 256;

  std::uint64_t tokens_ = capacity;
  Instant refilled_;
  std::map<std::uint64_t, std::uint64_t> wasted_;  ///< by script: the most steps after which it was stopped
  std::uint64_t last_time_us_{};
};

}  // namespace starling::redis
