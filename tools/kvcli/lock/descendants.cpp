#include "kvcli/lock/descendants.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <thread>

namespace starling::cli {
namespace {

/// Returns all processes by their parents.
std::multimap<pid_t, pid_t> process_tree() {
  std::multimap<pid_t, pid_t> tree;
  std::error_code error;
  // The /proc of another PID namespace would name the wrong processes.
  if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(getpid())) return tree;
  for (std::filesystem::directory_iterator entry("/proc", error), end; entry != end; entry.increment(error)) {
    pid_t process{};
    if (!(std::istringstream(entry->path().filename().string()) >> process)) continue;
    std::string status;  // "PID (NAME) STATE PARENT ...", with any characters in NAME
    std::getline(std::ifstream(entry->path() / "stat"), status, '\0');
    char state{};
    pid_t parent{};
    if (std::istringstream(status.substr(status.rfind(')') + 1)) >> state >> parent) tree.emplace(parent, process);
  }
  return tree;
}

}  // namespace

std::vector<pid_t> descendants(const std::vector<pid_t>& spared) {
  if (siginfo_t child{}; waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) != 0) return {};
  auto tree = process_tree();
  std::vector<pid_t> found{getpid()};
  for (std::size_t next = 0; next < found.size(); ++next)
    while (const auto child = tree.extract(found[next]))
      if (std::ranges::count(spared, child.mapped()) == 0) found.push_back(child.mapped());
  found.erase(found.begin());
  return found;
}

void kill_descendants(const std::vector<pid_t>& spared) {
  constexpr std::chrono::milliseconds pause_max{200};
  for (std::chrono::milliseconds pause{1};; pause = std::min(2 * pause, pause_max)) {
    const std::vector<pid_t> left = descendants(spared);
    if (left.empty()) return;
    for (const pid_t process : left) kill(process, SIGKILL);
    std::this_thread::sleep_for(pause);
    for (const pid_t process : left) waitpid(process, nullptr, WNOHANG);
  }
}

}  // namespace starling::cli
