#include "runtime/process/memory_limit.hpp"

#include <sys/resource.h>
#include <uv.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "runtime/process/cgroups.hpp"

namespace starling::runtime {

namespace {

std::uint32_t launched_nodes = 1;

std::vector<std::filesystem::path> all_limit_files(const std::filesystem::path& root) {
  std::vector<std::filesystem::path> files;
  for (const auto& group : cgroup_directories(root, "memory"))
    files.insert(files.end(), {group / "memory.limit_in_bytes", group / "memory.max", group / "memory.high"});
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

std::optional<std::uint64_t> cgroup_memory_max(const std::filesystem::path& root, std::uint32_t nodes,
                                               std::uint32_t in_service) {
  std::optional<std::uint64_t> lowest;
  for (const auto& file : all_limit_files(root))
    if (std::uint64_t limit{}; std::ifstream(file) >> limit) {
      limit /= is_node_service(file.parent_path()) ? in_service : nodes;
      lowest = std::min(lowest.value_or(limit), limit);
    }
  return lowest;
}

void share_memory_among(std::uint32_t nodes) { launched_nodes = nodes; }

std::uint32_t memory_parts(std::optional<std::uint32_t> nodes_per_machine) {
  static const std::uint32_t services = memory_sharers("/");
  return nodes_per_machine.value_or(services * launched_nodes);
}

std::uint64_t process_memory_max() {
  std::uint64_t bytes = UINT64_MAX;
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA})
    if (rlimit limit{}; getrlimit(resource, &limit) == 0) bytes = std::min<std::uint64_t>(bytes, limit.rlim_cur);
  return bytes;
}

std::uint64_t memory_max(std::optional<std::uint32_t> nodes_per_machine) {
  const std::uint32_t nodes = memory_parts(nodes_per_machine);
  const std::uint64_t bytes = std::min(uv_get_total_memory() / nodes, process_memory_max());
  return std::min(bytes, cgroup_memory_max("/", nodes, std::min(nodes, launched_nodes)).value_or(bytes));
}

}  // namespace starling::runtime
