#pragma once

#include <filesystem>
#include <functional>
#include <future>
#include <map>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "port/metric.hpp"
#include "runtime/disk/shard_lane.hpp"
#include "wire/usage.hpp"

namespace starling::runtime {

/// Measures this node's keys, disk, memory and uptime. Disk and memory are sampled every few seconds on another thread,
/// because a slow disk would block the event loop.
class UsageMonitor {
 public:
  /// Takes the first sample. `warn` is called when disk or memory becomes scarce.
  UsageMonitor(std::filesystem::path directory, std::function<ShardLane::Counts()> count,
               std::function<void(const std::string&)> warn, Instant now,
               std::optional<std::uint32_t> nodes_per_machine = {});

  /// Returns the current usage, and starts the next sample if it is due. Never blocks.
  const wire::Usage& update(Instant now);
  /// Appends the result of the last update().
  void append_to(std::vector<port::Metric>& metrics) const;

 private:
  void warn_of_problems(Instant now);

  std::filesystem::path directory_;
  std::optional<std::uint32_t> nodes_per_machine_;
  std::function<ShardLane::Counts()> count_;
  std::function<void(const std::string&)> warn_;
  Instant started_;
  Instant sampled_;
  wire::Usage usage_;
  std::future<wire::Usage> sample_;
  std::map<std::string, Instant> muted_until_;  ///< by warning
};

}  // namespace starling::runtime
