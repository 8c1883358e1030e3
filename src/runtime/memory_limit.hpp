#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

/// A container or a service may have less memory than its machine.
namespace starling::runtime {

/// Returns the lowest of physical memory, the cgroup limits and `ulimit`, in bytes.
std::uint64_t memory_max();

/// Returns the lowest limit of the process's cgroup (v1 or v2) and its ancestors. `root` contains /proc and /sys.
std::optional<std::uint64_t> cgroup_memory_max(const std::filesystem::path& root);

}  // namespace starling::runtime
