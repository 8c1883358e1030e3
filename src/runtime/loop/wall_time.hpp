#pragma once

#include <chrono>
#include <cstdint>

#include "base/time.hpp"

namespace starling::runtime {

/// Returns the wall-clock time.
inline WallTime wall_time() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return {static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count())};
}

}  // namespace starling::runtime
