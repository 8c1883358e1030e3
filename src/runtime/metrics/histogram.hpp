#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "port/metric.hpp"

namespace starling::runtime {

/// A Prometheus histogram with fixed buckets.
class Histogram {
 public:
  /// Takes ascending upper bounds, which must outlive the histogram.
  explicit Histogram(std::span<const double> bounds) : bounds_(bounds), counts_(bounds.size() + 1) {}

  void add(double value) {
    ++counts_[static_cast<std::size_t>(std::ranges::lower_bound(bounds_, value) - bounds_.begin())];
    sum_ += value;
  }
  std::span<const std::uint64_t> counts() const { return counts_; }
  /// Appends the buckets, sum and count with these labels.
  void append_to(port::Metric& metric, const port::Metric::Labels& labels) const;

 private:
  std::span<const double> bounds_;
  std::vector<std::uint64_t> counts_;  ///< per bucket, not cumulative; the last one is unbounded
  double sum_{};
};

/// Returns latency buckets in seconds, from 0.5 ms to 10 s.
std::span<const double> bounds_of_times();

}  // namespace starling::runtime
