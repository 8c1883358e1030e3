#include "runtime/process/processor_use.hpp"

#include <algorithm>
#include <fstream>
#include <utility>

namespace starling::runtime {

bool ProcessorUse::is_saturated(Instant now) {
  const Duration elapsed = now - std::exchange(measured_at_, now);
  const auto before = std::exchange(times_, {});
  Duration busiest{}, waited{};
  std::error_code error;
  for (std::filesystem::directory_iterator thread(threads_, error), end; !error && thread != end;
       thread.increment(error)) {
    Duration::rep running_ns = 0, waiting_ns = 0;
    if (!(std::ifstream(thread->path() / "schedstat") >> running_ns >> waiting_ns)) continue;
    const Times times = times_[thread->path().filename()] = {Duration(running_ns + waiting_ns), Duration(waiting_ns)};
    const auto earlier = before.find(thread->path().filename());
    if (earlier == before.end()) continue;
    busiest = std::max(busiest, times.runnable - earlier->second.runnable);
    waited += times.waiting - earlier->second.waiting;
  }
  return busiest > elapsed * 3 / 4 || waited > elapsed / 3;
}

}  // namespace starling::runtime
