#include "runtime/process/cgroups.hpp"

#include <fstream>

namespace starling::runtime {

std::vector<std::filesystem::path> cgroup_directories(const std::filesystem::path& root,
                                                      const std::string& controller) {
  std::vector<std::filesystem::path> directories;
  std::ifstream lines(root / "proc/self/cgroup");
  for (std::string number, controllers, path;
       std::getline(lines, number, ':') && std::getline(lines, controllers, ':') && std::getline(lines, path);) {
    // Version 2 names no controllers.
    if (!controllers.empty() && !(',' + controllers + ',').contains(',' + controller + ',')) continue;
    const auto top = root / "sys/fs/cgroup" / (controllers.empty() ? "" : controller);
    for (auto group = std::filesystem::path(path).relative_path(); !group.empty(); group = group.parent_path())
      directories.push_back(top / group);
    directories.push_back(top);
  }
  return directories;
}

}  // namespace starling::runtime
