#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "client/call.hpp"

namespace starling::client {

/// The memory of calls that have ended, for the next ones. For any thread.
class SpareCalls {
 public:
  /// As a new one, but that its `params` may have room already.
  std::unique_ptr<Call> take();
  void keep(std::unique_ptr<Call> call);

 private:
  std::mutex mutex_;
  std::vector<std::unique_ptr<Call>> calls_;
};

}  // namespace starling::client
