#include "runtime/process/processor_use.hpp"

#include <fstream>
#include <utility>

namespace starling::runtime {

bool ProcessorUse::is_saturated(Instant now) {
  const Duration elapsed = now - std::exchange(measured_at_, now);
  const auto before = std::exchange(runnable_, {});
  bool is_saturated = false;
  std::error_code error;
  for (std::filesystem::directory_iterator thread(threads_, error), end; !error && thread != end;
       thread.increment(error)) {
    Duration::rep running_ns = 0, waiting_ns = 0;
    if (!(std::ifstream(thread->path() / "schedstat") >> running_ns >> waiting_ns)) continue;
    const Duration runnable = runnable_[thread->path().filename()] = Duration(running_ns + waiting_ns);
    const auto earlier = before.find(thread->path().filename());
    is_saturated |= earlier != before.end() && runnable - earlier->second > elapsed * 3 / 4;
  }
  return is_saturated;
}

}  // namespace starling::runtime
