#pragma once

#include <algorithm>
#include <optional>
#include <ranges>
#include <vector>

#include "base/time.hpp"

namespace starling::sim {

/// The times in which a run had no fault, so that nothing delayed a repair or a delivery.
class Calm {
 public:
  /// Adds an interval that begins no earlier than the last one ends.
  void add(Instant since, Instant until) {
    if (!intervals_.empty() && intervals_.back().until == since)
      intervals_.back().until = until;
    else
      intervals_.push_back({since, until});
  }

  bool covers(Instant from, Instant to) const { return latest_start(to - from, to) == from; }

  /// Returns the latest start of a calm time of this length that is over by `by`.
  std::optional<Instant> latest_start(Duration length, Instant by) const {
    for (const auto& [since, until] : intervals_ | std::views::reverse)
      if (const Instant start = std::min(until, by) - length; start >= since) return start;
    return std::nullopt;
  }

 private:
  struct Interval {
    Instant since;
    Instant until;
  };

  std::vector<Interval> intervals_;
};

}  // namespace starling::sim
