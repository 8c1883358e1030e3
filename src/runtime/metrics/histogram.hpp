#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "port/metric.hpp"

namespace starling::runtime {

/// How many values were at most as large as each of a few bounds.
class Histogram {
 public:
  /// `bounds`: rising, and there for as long as this is.
  explicit Histogram(std::span<const double> bounds) : bounds_(bounds), counts_(bounds.size() + 1) {}

  void add(double value) {
    ++counts_[static_cast<std::size_t>(std::ranges::lower_bound(bounds_, value) - bounds_.begin())];
    sum_ += value;
  }
  /// All its samples, each with these labels.
  void append_to(port::Metric& metric, const port::Metric::Labels& labels) const;

 private:
  std::span<const double> bounds_;
  std::vector<std::uint64_t> counts_;  ///< of the values between two bounds, and of those above the last one
  double sum_{};
};

/// In seconds: for what takes between half a millisecond and ten seconds.
std::span<const double> bounds_of_times();

}  // namespace starling::runtime
