#include "runtime/process/descriptors.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <limits>

namespace starling::runtime {

namespace {

/// Enough for storage plus a few peers, and plus a thousand peers.
constexpr std::size_t reserve_min = 64;
constexpr std::size_t reserve_max = 2048;

}  // namespace

std::size_t descriptors_max() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur == RLIM_INFINITY)
    return std::numeric_limits<std::size_t>::max();
  return files.rlim_cur;
}

std::size_t descriptors_for_clients(std::size_t all) {
  const std::size_t reserve = std::clamp(all / 4, reserve_min, reserve_max);
  return std::max(all / 2, all - std::min(all, reserve));
}

std::size_t descriptors_for_log(std::size_t all, std::size_t clients_max) {
  return (all - std::min(clients_max, descriptors_for_clients(all))) / 2;
}

}  // namespace starling::runtime
