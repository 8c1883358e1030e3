#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

/// A container or a service may have less memory than its machine.
namespace starling::runtime {

/// Declares that this process is one of so many nodes of its launcher. Call it before any thread starts.
void share_memory_among(std::uint32_t nodes);

/// Returns the number of nodes that divide the memory. It defaults to memory_sharers() at the first call, times the
/// nodes of the launcher.
std::uint32_t memory_parts(std::optional<std::uint32_t> nodes_per_machine);

/// Returns the bytes that `ulimit` allows this process.
std::uint64_t process_memory_max();

/// Returns the bytes that this node may use: its equal part of physical memory and of the cgroup limits, at most its
/// `ulimit`.
std::uint64_t memory_max(std::optional<std::uint32_t> nodes_per_machine = {});

/// Returns the number of enabled or running kvnode services, if this process is one and has no memory limit of its
/// own; otherwise 1. `root` contains /etc, /proc and /sys.
std::uint32_t memory_sharers(const std::filesystem::path& root);

/// Returns the lowest limit of the process's cgroup (v1 or v2) and its ancestors. `root` contains /proc and /sys.
/// Limits are divided among `nodes`, and that of a kvnode service itself among `in_service`.
std::optional<std::uint64_t> cgroup_memory_max(const std::filesystem::path& root, std::uint32_t nodes = 1,
                                               std::uint32_t in_service = 1);

}  // namespace starling::runtime
