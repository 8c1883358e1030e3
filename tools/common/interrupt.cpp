#include "common/interrupt.hpp"

#include <algorithm>
#include <atomic>
#include <thread>

namespace starling::tools {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

/// The signal may come to any thread, so nobody's sleep is sure to end by it.
constexpr auto look_every = 50ms;

std::atomic<bool> noticed;  // a signal's handler has no place for it but here
static_assert(std::atomic<bool>::is_always_lock_free);

}  // namespace

Interrupt::Interrupt() {
  noticed = false;
  struct sigaction noted {};
  noted.sa_handler = [](int) { noticed = true; };
  noted.sa_flags = static_cast<int>(SA_RESETHAND);
  sigaction(SIGINT, &noted, &before_);
}

Interrupt::~Interrupt() { sigaction(SIGINT, &before_, nullptr); }

bool Interrupt::came() const { return noticed; }

bool Interrupt::came_within(std::chrono::milliseconds duration) const {
  const Clock::time_point end = Clock::now() + duration;
  for (Clock::time_point now; !noticed && (now = Clock::now()) < end;)
    std::this_thread::sleep_for(std::min<Clock::duration>(look_every, end - now));
  return noticed;
}

}  // namespace starling::tools
