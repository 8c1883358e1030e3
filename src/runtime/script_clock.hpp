#pragma once

#include <ctime>
#include <utility>

#include "base/time.hpp"

namespace starling::runtime {

/// Returns the thread's processor time. Reading it is a system call, so that is done once per tick of the coarse clock.
inline Duration script_clock() {
  const auto read = [](clockid_t clock) {
    timespec time{};
    clock_gettime(clock, &time);
    return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
  };
  thread_local Duration tick, used;
  if (const Duration now = read(CLOCK_MONOTONIC_COARSE); std::exchange(tick, now) != now)
    used = read(CLOCK_THREAD_CPUTIME_ID);
  return used;
}

}  // namespace starling::runtime
