#include "common/load/stretches.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <nlohmann/json.hpp>
#include <utility>

namespace starling::bench {
namespace {

double seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

nlohmann::json json_counts(const Histogram& histogram) {
  auto json = nlohmann::json::array();
  for (const auto& [duration, count] : histogram.counts())
    json.push_back({duration / std::chrono::microseconds(1), count});
  return json;
}

}  // namespace

void Stretches::begin(Instant now) {
  begun_ = now;
  ends_ = now + length_;
  if (length_ == Duration::zero() || json_) return;
  fmt::print(stderr, "{:>8}{:>9}{:>8}{:>18}{:>18}\n", "seconds", "done", "failed", "read p50, p99 ms",
             "write p50, p99 ms");
}

void Stretches::on_tick(Instant now, const Tally& tally) {
  if (length_ == Duration::zero() || now < ends_) return;
  ends_ = ends_ + length_;
  const std::uint64_t failed = tally.failed();
  const std::uint64_t newly_failed = failed - std::exchange(failed_before_, failed);
  json_ ? tell_json(now - begun_, newly_failed) : tell(now - begun_, newly_failed);
  reads_ = writes_ = {};
}

void Stretches::tell(Duration passed, std::uint64_t failed) const {
  const auto ms = [](const Histogram& times, double share) { return seconds(times.percentile(share)) * 1e3; };
  fmt::print(stderr, "{:>8.1f}{:>9}{:>8}{:>10.2f}{:>8.2f}{:>10.2f}{:>8.2f}\n", seconds(passed),
             reads_.count() + writes_.count(), failed, ms(reads_, 0.5), ms(reads_, 0.99), ms(writes_, 0.5),
             ms(writes_, 0.99));
}

void Stretches::tell_json(Duration passed, std::uint64_t failed) const {
  const nlohmann::ordered_json json{{"seconds", seconds(passed)},
                                    {"failed", failed},
                                    {"reads", json_counts(reads_)},
                                    {"writes", json_counts(writes_)}};
  fmt::print(stderr, "{}\n", json.dump());
}

}  // namespace starling::bench
