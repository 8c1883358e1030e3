#include "runtime/metrics/machine_metrics.hpp"

#include <uv.h>

#include <filesystem>
#include <iterator>
#include <system_error>

#include "runtime/process/descriptors.hpp"

namespace starling::runtime {

namespace {

namespace fs = std::filesystem;

double seconds(const uv_timeval_t& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

}  // namespace

std::vector<port::Metric> machine_metrics() {
  std::vector<port::Metric> metrics;
  uv_rusage_t usage{};
  if (uv_getrusage(&usage) == 0)
    metrics.push_back(port::counter("process_cpu_seconds_total", "Total user and system CPU time.",
                                    seconds(usage.ru_utime) + seconds(usage.ru_stime)));
  std::size_t resident = 0;
  if (uv_resident_set_memory(&resident) == 0)
    metrics.push_back(
        port::gauge("process_resident_memory_bytes", "Resident memory size.", static_cast<double>(resident)));
  std::error_code unknown;
  const fs::directory_iterator open("/proc/self/fd", unknown);
  if (!unknown)
    metrics.push_back(port::gauge("process_open_fds", "Number of open file descriptors.",
                                  static_cast<double>(std::distance(begin(open), end(open)))));
  metrics.push_back(port::gauge("process_max_fds", "Maximum number of open file descriptors.",
                                static_cast<double>(descriptors_max())));
  return metrics;
}

}  // namespace starling::runtime
