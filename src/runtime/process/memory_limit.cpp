#include "runtime/process/memory_limit.hpp"

#include <sys/resource.h>
#include <uv.h>

#include <algorithm>
#include <fstream>
#include <set>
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

std::vector<std::filesystem::path> all_limit_files(const std::filesystem::path& root) {
  std::vector<std::filesystem::path> files;
  std::ifstream groups(root / "proc/self/cgroup");
  for (std::string line; std::getline(groups, line);)
    for (auto& file : limit_files(root / "sys/fs/cgroup", line)) files.push_back(std::move(file));
  return files;
}

bool is_node_service(const std::filesystem::path& path) {
  return path.extension() == ".service" && (path.stem() == "kvnode" || path.stem().native().starts_with("kvnode@"));
}

void add_node_services(const std::filesystem::path& directory, std::set<std::string>& names) {
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(directory, failed), end; !failed && entry != end;
       entry.increment(failed))
    if (is_node_service(entry->path())) names.insert(entry->path().filename());
}

}  // namespace

std::uint32_t memory_sharers(const std::filesystem::path& root) {
  constexpr std::uint64_t unlimited = 1ULL << 62;  // cgroup v1 shows a huge number instead of "max"
  std::set<std::string> services;
  for (const auto& file : all_limit_files(root)) {
    const auto group = file.parent_path();
    if (!is_node_service(group)) continue;
    if (std::uint64_t limit{}; std::ifstream(file) >> limit && limit < unlimited) return 1;
    services.insert(group.filename());
    add_node_services(group.parent_path(), services);
  }
  if (services.empty()) return 1;
  add_node_services(root / "etc/systemd/system/multi-user.target.wants", services);
  return static_cast<std::uint32_t>(services.size());
}

std::optional<std::uint64_t> cgroup_memory_max(const std::filesystem::path& root, std::uint32_t nodes) {
  std::optional<std::uint64_t> lowest;
  for (const auto& file : all_limit_files(root))
    if (std::uint64_t limit{}; std::ifstream(file) >> limit) {
      if (!is_node_service(file.parent_path())) limit /= nodes;
      lowest = std::min(lowest.value_or(limit), limit);
    }
  return lowest;
}

std::uint64_t memory_max(std::optional<std::uint32_t> nodes_per_machine) {
  static const std::uint32_t services = memory_sharers("/");
  const std::uint32_t nodes = nodes_per_machine.value_or(services);
  std::uint64_t bytes = uv_get_total_memory() / nodes;
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA})
    if (rlimit limit{}; getrlimit(resource, &limit) == 0) bytes = std::min<std::uint64_t>(bytes, limit.rlim_cur);
  return std::min(bytes, cgroup_memory_max("/", nodes).value_or(bytes));
}

}  // namespace starling::runtime
