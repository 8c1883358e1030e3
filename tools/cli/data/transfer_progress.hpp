#pragma once

#include <chrono>
#include <cstdint>

#include "cli/progress.hpp"

namespace starling::cli {

/// A bar for one value on its way, with how fast it gets on.
class TransferProgress {
 public:
  /// `bytes` in all, 0 if that is not known; `done` of them before.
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
