#include "health/report/usage_problems.hpp"

#include <fmt/format.h>

#include "base/words.hpp"
#include "health/observe/disk_watch.hpp"

namespace starling::health {

std::optional<port::Problem> disk_problem(const wire::Usage& usage, std::string_view node) {
  if (usage.out_of_inodes)
    return port::Problem{
        fmt::format("the disk of {} has no free inodes: writes that need a new file are refused", node),
        "remove unused files from that file system; 'df -i' shows its inodes"};
  if (usage.disk_full)
    return port::Problem{fmt::format("the disk of {} is full: it refuses writes; reads and deletes still work", node),
                         "enlarge the disk, free space on it, delete keys or add nodes; writes resume automatically"};
  if (!usage.disk_free_bytes || *usage.disk_free_bytes >= usage.data_bytes / 10) return std::nullopt;
  return port::Problem{
      fmt::format("the disk of {} has less than 10 % free: writes may slow down, and stop when it fills", node),
      "enlarge the disk, free space on it, delete keys or add nodes"};
}

std::optional<port::Problem> memory_problem(const wire::Usage& usage, std::string_view node) {
  if (!is_index_nearly_full(usage)) return std::nullopt;
  return port::Problem{
      usage.index_entries >= usage.index_capacity
          ? fmt::format("{} has no memory for new keys and refuses them; reads, overwrites and deletes still work",
                        node)
          : fmt::format("{} is low on memory: its index is over 80 % full, and new keys are refused at {} entries",
                        node, usage.index_capacity),
      fmt::format("restart it with more than its {} of memory, delete keys or add nodes",
                  bytes_in_words(usage.memory_limit_bytes))};
}

}  // namespace starling::health
