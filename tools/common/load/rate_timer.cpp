#include "common/load/rate_timer.hpp"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdint>
#include <system_error>

namespace starling::bench {

RateTimer::RateTimer() : descriptor_(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC)) {
  if (descriptor_ < 0) throw std::system_error(errno, std::generic_category());
}

RateTimer::~RateTimer() { close(descriptor_); }

/// Rounds up: after an early tick the request would wait for the next one.
Duration RateTimer::period_for(double rate) {
  constexpr double shortest_ns = 100e3;
  constexpr double longest_ns = 1e18;  // fits a Duration
  return Duration(static_cast<std::int64_t>(std::clamp(std::ceil(1e9 / rate), shortest_ns, longest_ns)));
}

void RateTimer::start(double rate) {
  const Duration period = period_for(rate);
  const timespec each{.tv_sec = period / 1s, .tv_nsec = (period % 1s).count()};
  const itimerspec ticks{.it_interval = each, .it_value = each};
  timerfd_settime(descriptor_, 0, &ticks, nullptr);
}

void RateTimer::drain() {
  std::uint64_t ticks{};
  [[maybe_unused]] const ssize_t got = read(descriptor_, &ticks, sizeof ticks);
}

}  // namespace starling::bench
