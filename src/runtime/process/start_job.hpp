#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string_view>
#include <thread>

#include "runtime/loop/handle.hpp"
#include "runtime/loop/loop.hpp"

namespace starling::runtime {

/// Asks the service manager to wait this much longer for the start.
void extend_start_timeout(Duration more);
/// Returns the service's WatchdogSec, if it has one.
std::optional<Duration> watchdog_period();

/// Tells the service manager's watchdog, if there is one, that the loop runs.
class Watchdog {
 public:
  explicit Watchdog(Loop& loop);

 private:
  Handle<uv_timer_t> timer_;
};

/// Reports startup to the service manager (sd_notify(3)). Keeps extending its timeout, because salvage and name
/// resolution can take arbitrarily long.
class StartJob {
 public:
  explicit StartJob(std::chrono::milliseconds every = std::chrono::seconds(20));

  /// Reports that startup is complete, with a one-line status.
  void over(std::string_view state);

 private:
  std::jthread asking_;
};

/// Completes startup after a delay if the node has no cluster. Otherwise the node and an operator blocked in `systemctl
/// start` would wait for each other.
class WaitForOperator {
 public:
  WaitForOperator(Loop& loop, StartJob& start, std::function<bool()> in_cluster);

 private:
  void end();

  StartJob& start_;
  std::function<bool()> in_cluster_;
  Handle<uv_timer_t> timer_;
};

}  // namespace starling::runtime
