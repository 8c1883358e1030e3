#include "runtime/metrics/histogram.hpp"

#include <fmt/format.h>

#include "wire/usage.hpp"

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

std::span<const double> bounds_of_times() { return wire::RequestLoad::latency_bounds; }

}  // namespace starling::runtime
