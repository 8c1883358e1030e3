#pragma once

#include <algorithm>
#include <cstddef>

#include "base/time.hpp"

namespace starling {

/// Returns the time that a request gets for its size. A large one gets a second, because it queues behind others like
/// it, and one more for each megabyte.
inline Duration transfer_time(std::size_t bytes) {
  return bytes > std::size_t{64} * 1024 ? 1s + static_cast<Duration::rep>(bytes / 1000) * 1ms : 0ms;
}

/// Adds that time to a node's default timeout, up to the longest timeout that a request may name.
inline Duration timeout_for_size(Duration timeout, std::size_t bytes) {
  return std::max(timeout, std::min<Duration>(timeout + transfer_time(bytes), 1min));
}

}  // namespace starling
