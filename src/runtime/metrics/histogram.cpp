#include "runtime/metrics/histogram.hpp"

#include <fmt/format.h>

#include <array>

namespace starling::runtime {

void Histogram::append_to(port::Metric& metric, const port::Metric::Labels& labels) const {
  std::uint64_t below = 0;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    below += counts_[i];
    port::Metric::Labels bucket = labels;
    bucket.emplace_back("le", i < bounds_.size() ? fmt::format("{}", bounds_[i]) : "+Inf");
    metric.samples.push_back({std::move(bucket), static_cast<double>(below), "bucket"});
  }
  metric.samples.push_back({labels, sum_, "sum"});
  metric.samples.push_back({labels, static_cast<double>(below), "count"});
}

std::span<const double> bounds_of_times() {
  static constexpr std::array bounds{0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05,
                                     0.1,    0.25,  0.5,    1.0,   2.5,  5.0,   10.0};
  return bounds;
}

}  // namespace starling::runtime
