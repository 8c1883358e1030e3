#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "base/time.hpp"

namespace starling::runtime {

/// Tells whether this process is short of processor time. The core cannot: to it, a storage thread without a processor
/// looks like a slow disk, and a peer on the same machine like a slow link.
class ProcessorUse {
 public:
  explicit ProcessorUse(std::filesystem::path threads = "/proc/self/task") : threads_(std::move(threads)) {}

  /// Returns whether, since the last call, one thread was runnable most of the time, or the threads have often waited
  /// for a processor. Returns false if the kernel does not say.
  bool is_saturated(Instant now);

 private:
  struct Times {
    Duration runnable{};
    Duration waiting{};
  };

  std::filesystem::path threads_;
  std::map<std::string, Times> times_;  ///< by thread
  Instant measured_at_;
};

}  // namespace starling::runtime
