#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace starling::storage {

/// Counts the work of this process's engine for the metrics. No decision depends on it.
struct DiskWork {
  std::atomic<std::uint64_t> syncs{};  ///< of the log, or of SQLite's write-ahead log
  std::atomic<std::uint64_t> sync_nanoseconds{};
  std::atomic<std::uint64_t> compacted_segments{};
  std::atomic<std::uint64_t> compacted_bytes{};  ///< of the live entries that were copied

  void add_sync(std::chrono::nanoseconds took) {
    ++syncs;
    sync_nanoseconds += static_cast<std::uint64_t>(took.count());
  }
};

inline DiskWork disk_work;

}  // namespace starling::storage
