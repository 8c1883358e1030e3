#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "base/time.hpp"
#include "port/client.hpp"
#include "runtime/metrics/histogram.hpp"

namespace starling::runtime {

/// Counts client requests by kind and outcome, and measures their latency. A watch has none: it waits by design.
class RequestMetrics {
 public:
  enum class Kind : std::uint8_t;
  static Kind kind_of(const port::ClientRequest& request);
  static bool is_watch(Kind kind);

  RequestMetrics();
  void on_answered(Kind kind, Duration took, const port::ClientReply& reply);
  void append_to(std::vector<port::Metric>& metrics) const;
  /// Returns the load of the last ten seconds. Call it several times a second. `refused` counts the requests that were
  /// shed before they reached the core, since the start.
  wire::RequestLoad recent_load(std::uint64_t refused, Instant now);

 private:
  static constexpr std::size_t outcomes_max = 32;
  struct OfKind {
    std::array<std::uint64_t, outcomes_max> outcomes{};  ///< the first: done; then one for each ErrorCode
    Histogram seconds{bounds_of_times()};
  };

  wire::RequestLoad total_load(std::uint64_t refused) const;

  std::vector<OfKind> kinds_;
  Histogram siblings_;
  std::deque<std::pair<Instant, wire::RequestLoad>> totals_;  ///< at the recent calls of recent_load()
};

}  // namespace starling::runtime
