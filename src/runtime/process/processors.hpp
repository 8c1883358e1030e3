#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace starling::runtime {

/// Returns the number of processors that this process may use, by its affinity and its cgroup.
std::uint32_t processors_max();

/// Returns the lowest CPU quota of the process's cgroup (v1 or v2) and its ancestors, in whole processors. `root`
/// contains /proc and /sys.
std::optional<std::uint32_t> cgroup_processors_max(const std::filesystem::path& root);

}  // namespace starling::runtime
