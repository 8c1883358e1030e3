#include "runtime/metrics/usage_monitor.hpp"

#include <uv.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "health/report/usage_problems.hpp"
#include "runtime/disk/node_directories.hpp"
#include "runtime/process/memory_limit.hpp"
#include "storage/disk_space.hpp"
#include "storage/disk_work.hpp"

namespace starling::runtime {

namespace {

namespace fs = std::filesystem;

constexpr Duration warning_period = 1h;

/// Returns five seconds, or less if writes of 1 GB/s would fill the disk sooner.
Duration sample_period(const wire::Usage& usage) {
  return 1ms * static_cast<int>(std::min<std::uint64_t>(usage.disk_free_bytes.value_or(UINT64_MAX) / 1'000'000, 5000));
}

std::uint64_t bytes_below(const fs::path& directory) {
  std::uint64_t bytes = 0;
  std::error_code failed;
  fs::recursive_directory_iterator entry(directory, fs::directory_options::skip_permission_denied, failed);
  for (; !failed && entry != fs::recursive_directory_iterator(); entry.increment(failed)) {
    if (entry.depth() == 0 && directory_number(entry->path()) > 1) entry.disable_recursion_pending();
    std::error_code skipped;  // a directory, or a file that was just removed
    if (const auto size = entry->file_size(skipped); !skipped) bytes += size;
  }
  return bytes;
}

wire::Usage sample_usage(const fs::path& directory, std::optional<std::uint32_t> nodes_per_machine) {
  wire::Usage usage{.data_bytes = bytes_below(directory), .memory_limit_bytes = memory_max(nodes_per_machine)};
  if (std::size_t resident = 0; uv_resident_set_memory(&resident) == 0) usage.memory_bytes = resident;
  if (const auto disk = storage::measure_disk(directory)) {
    usage.disk_free_bytes = disk->free_bytes / disk_sharers(directory);
    usage.out_of_inodes = disk->out_of_inodes;
  }
  return usage;
}

}  // namespace

UsageMonitor::UsageMonitor(fs::path directory, std::function<ShardLane::Counts()> count,
                           std::function<void(const std::string&)> warn, Instant now,
                           std::optional<std::uint32_t> nodes_per_machine)
    : directory_(std::move(directory)),
      nodes_per_machine_(nodes_per_machine),
      count_(std::move(count)),
      warn_(std::move(warn)),
      started_(now),
      sampled_(now),
      usage_(sample_usage(directory_, nodes_per_machine_)) {}

const wire::Usage& UsageMonitor::update(Instant now) {
  if (sample_.valid() && sample_.wait_for(0s) != std::future_status::timeout) usage_ = sample_.get();
  if (!sample_.valid() && now >= sampled_ + sample_period(usage_)) {
    sampled_ = now;
    // Runs deferred if there is no memory for a thread.
    sample_ = std::async(std::launch::async | std::launch::deferred, sample_usage, directory_, nodes_per_machine_);
  }
  const ShardLane::Counts counts = count_();
  usage_.keys = counts.keys;
  usage_.tombstones = counts.tombstones;
  usage_.collections = counts.collections;
  usage_.index_entries = counts.index_entries;
  usage_.index_capacity = counts.index_capacity;
  usage_.uptime_seconds = static_cast<std::uint64_t>((now - started_) / 1s);
  warn_of_problems(now);
  return usage_;
}

void UsageMonitor::warn_of_problems(Instant now) {
  for (const auto& problem : {health::disk_problem(usage_, "this node"), health::memory_problem(usage_, "this node")}) {
    if (!problem || now < muted_until_[problem->what]) continue;
    muted_until_[problem->what] = now + warning_period;
    warn_(problem->what + "; " + problem->advice);
  }
}

void UsageMonitor::append_to(std::vector<port::Metric>& metrics) const {
  const auto add = [&](std::string_view name, std::string_view help, std::uint64_t value) {
    metrics.push_back(port::gauge(name, help, static_cast<double>(value)));
  };
  add("starling_keys", "Estimated keys on this node, including chunks of large values.", usage_.keys);
  add("starling_data_bytes", "Size of the data directory.", usage_.data_bytes);
  if (usage_.disk_free_bytes)
    add("starling_disk_free_bytes", "Free space on the disk of the data directory.", *usage_.disk_free_bytes);
  add("starling_disk_out_of_inodes", "1 if the disk of the data directory has no free inodes.",
      usage_.out_of_inodes ? 1 : 0);
  add("starling_memory_limit_bytes", "Memory limit of the node, as set by the machine, cgroup and ulimit.",
      usage_.memory_limit_bytes);
  add("starling_index_entries", "Entries in the in-memory index.", usage_.index_entries);
  add("starling_index_capacity", "Number of index entries at which the node refuses new keys; 0 if unlimited.",
      usage_.index_capacity);
  add("starling_uptime_seconds", "Time since the node started.", usage_.uptime_seconds);
  const auto counter = [&](std::string_view name, std::string_view help, std::uint64_t value, double unit = 1) {
    metrics.push_back(port::counter(name, help, static_cast<double>(value) * unit));
  };
  const storage::DiskWork& work = storage::disk_work;
  counter("starling_storage_syncs_total", "Syncs of the log to the disk.", work.syncs);
  counter("starling_storage_sync_seconds_total", "Time that these syncs took.", work.sync_nanoseconds, 1e-9);
  counter("starling_compactions_total", "Segments of the log that were compacted; 0 with SQLite.",
          work.compacted_segments);
  counter("starling_compaction_bytes_total", "Live bytes that compaction has rewritten.", work.compacted_bytes);
}

}  // namespace starling::runtime
