#pragma once

#include <sys/types.h>

#include <chrono>
#include <csignal>
#include <optional>
#include <string>
#include <vector>

#include "starling/result.hpp"

namespace starling::cli {

/// A command in its own process group, which outlives neither a deadline nor this object. A watchdog process enforces
/// both, also if this process is frozen or killed. Other threads must block signals.
class GuardedProcess {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  GuardedProcess();
  ~GuardedProcess();
  GuardedProcess(const GuardedProcess&) = delete;
  GuardedProcess& operator=(const GuardedProcess&) = delete;

  /// Starts the command with `variable`, of the form NAME=VALUE, in its environment. Call it once, before the others.
  api::Result<void> start(std::vector<std::string> command, std::string variable, Deadline deadline);
  /// Moves the time at which the group is killed.
  void set_deadline(Deadline deadline) const;
  /// Sends a signal to the group.
  void signal(int number) const;
  /// Forwards signals for a few milliseconds. Returns the exit status, as a shell reports it, if the command has ended.
  std::optional<int> poll();

 private:
  /// Makes `to` the terminal's foreground group if `from` is. Returns whether it did.
  bool pass_terminal(pid_t from, pid_t to) const;

  sigset_t handled_{};
  sigset_t mask_before_{};
  int terminal_;
  int to_watchdog_{-1};
  pid_t watchdog_{-1};
  pid_t group_{-1};  ///< also the command's process id
};

}  // namespace starling::cli
