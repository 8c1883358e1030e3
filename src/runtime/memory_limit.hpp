#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

/// A container or a service may have less memory than its machine.
namespace starling::runtime {

/// So many bytes this process may use: those of the machine, or fewer by its cgroups or by `ulimit`.
std::uint64_t memory_max();

/// The lowest limit of the process's cgroup and of those above it, in version 1 or 2. `root` has /proc and /sys.
std::optional<std::uint64_t> cgroup_memory_max(const std::filesystem::path& root);

}  // namespace starling::runtime
