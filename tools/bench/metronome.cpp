#include "bench/metronome.hpp"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdint>
#include <system_error>

namespace starling::bench {

Metronome::Metronome() : descriptor_(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC)) {
  if (descriptor_ < 0) throw std::system_error(errno, std::generic_category());
}

Metronome::~Metronome() { close(descriptor_); }

/// Rounded up: a beat that comes before its request would leave that to the next one.
Duration Metronome::period_for(double rate) {
  constexpr double shortest_ns = 100e3;
  constexpr double longest_ns = 1e18;  // that a Duration holds
  return Duration(static_cast<std::int64_t>(std::clamp(std::ceil(1e9 / rate), shortest_ns, longest_ns)));
}

void Metronome::start(double rate) {
  const Duration period = period_for(rate);
  const timespec each{.tv_sec = period / 1s, .tv_nsec = (period % 1s).count()};
  const itimerspec beats{.it_interval = each, .it_value = each};
  timerfd_settime(descriptor_, 0, &beats, nullptr);
}

void Metronome::take_beats() {
  std::uint64_t beats{};
  [[maybe_unused]] const ssize_t got = read(descriptor_, &beats, sizeof beats);
}

}  // namespace starling::bench
