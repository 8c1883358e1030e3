#pragma once

#include <chrono>
#include <cstdint>

#include "kvcli/output/progress.hpp"

namespace starling::cli {

/// A progress bar with the transfer rate, for one value.
class TransferProgress {
 public:
  /// Starts at `done` of `bytes`, which is 0 if the size is unknown.
  TransferProgress(std::uint64_t bytes, std::uint64_t done) : bytes_(bytes), before_(done) {}

  void show(std::uint64_t done);
  void clear() { progress_.clear(); }

 private:
  using Clock = std::chrono::steady_clock;

  Progress progress_{"bytes", std::chrono::seconds(1)};
  std::uint64_t bytes_;
  std::uint64_t before_;
  Clock::time_point began_ = Clock::now();
};

}  // namespace starling::cli
