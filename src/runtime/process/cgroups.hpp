#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace starling::runtime {

/// Returns the directories of the process's cgroup (v1 or v2) for a controller, and of its ancestors. A container may
/// see its own group at the top. `root` contains /proc and /sys.
std::vector<std::filesystem::path> cgroup_directories(const std::filesystem::path& root, const std::string& controller);

}  // namespace starling::runtime
