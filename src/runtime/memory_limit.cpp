#include "runtime/memory_limit.hpp"

#include <sys/resource.h>
#include <uv.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

namespace starling::runtime {

namespace {

/// Returns the limit files for a line of /proc/self/cgroup (NUMBER:CONTROLLERS:GROUP). A container may see its own
/// group at the root.
std::vector<std::filesystem::path> limit_files(const std::filesystem::path& top, std::string_view line) {
  constexpr std::string_view version_1 = ":memory:";
  constexpr std::string_view version_2 = "::";
  line.remove_prefix(std::min(line.find(':'), line.size()));
  if (!line.starts_with(version_1) && !line.starts_with(version_2)) return {};
  std::vector<std::filesystem::path> files;
  for (auto group = std::filesystem::path(line.substr(line.find(':', 1) + 1)).relative_path();;
       group = group.parent_path()) {
    if (line.starts_with(version_1))
      files.push_back(top / "memory" / group / "memory.limit_in_bytes");
    else
      files.insert(files.end(), {top / group / "memory.max", top / group / "memory.high"});
    if (group.empty()) return files;
  }
}

}  // namespace

std::optional<std::uint64_t> cgroup_memory_max(const std::filesystem::path& root) {
  std::optional<std::uint64_t> lowest;
  std::ifstream groups(root / "proc/self/cgroup");
  for (std::string line; std::getline(groups, line);)
    for (const auto& file : limit_files(root / "sys/fs/cgroup", line))
      if (std::uint64_t limit{}; std::ifstream(file) >> limit) lowest = std::min(lowest.value_or(limit), limit);
  return lowest;
}

std::uint64_t memory_max() {
  std::uint64_t bytes = uv_get_total_memory();
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA})
    if (rlimit limit{}; getrlimit(resource, &limit) == 0) bytes = std::min<std::uint64_t>(bytes, limit.rlim_cur);
  return std::min(bytes, cgroup_memory_max("/").value_or(bytes));
}

}  // namespace starling::runtime
