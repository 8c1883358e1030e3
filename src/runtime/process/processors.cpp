#include "runtime/process/processors.hpp"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <thread>

#include "runtime/process/cgroups.hpp"

namespace starling::runtime {

std::uint32_t processors_max() {
  cpu_set_t allowed;
  const auto processors = sched_getaffinity(0, sizeof allowed, &allowed) == 0
                              ? static_cast<std::uint32_t>(CPU_COUNT(&allowed))
                              : std::thread::hardware_concurrency();
  return std::min(processors, cgroup_processors_max("/").value_or(processors));
}

std::optional<std::uint32_t> cgroup_processors_max(const std::filesystem::path& root) {
  std::optional<std::uint32_t> lowest;
  for (const auto& group : cgroup_directories(root, "cpu")) {
    std::int64_t quota{}, period{};
    if (!(std::ifstream(group / "cpu.max") >> quota >> period)) {
      std::ifstream(group / "cpu.cfs_quota_us") >> quota;
      std::ifstream(group / "cpu.cfs_period_us") >> period;
    }
    if (quota > 0 && period > 0)
      lowest = std::min(lowest.value_or(UINT32_MAX), static_cast<std::uint32_t>(quota / period));
  }
  return lowest;
}

}  // namespace starling::runtime
