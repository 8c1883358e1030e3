#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "client/call.hpp"

namespace starling::client {

/// A thread-safe pool of Call objects, which saves an allocation per call.
class CallPool {
 public:
  /// Returns an empty call, whose request may keep its memory.
  std::unique_ptr<Call> take();
  void keep(std::unique_ptr<Call> call);

 private:
  std::mutex mutex_;
  std::vector<std::unique_ptr<Call>> calls_;
};

}  // namespace starling::client
