#pragma once

#include <sys/types.h>

#include <chrono>
#include <csignal>
#include <optional>
#include <vector>

#include "kvcli/lock/guard.hpp"
#include "starling/result.hpp"

namespace starling::cli {

/// A command whose processes outlive neither a deadline nor this object. The guard process enforces both, and this
/// process steps in if the guard is killed. Other threads must block signals.
class GuardedProcess {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  GuardedProcess();
  ~GuardedProcess();
  GuardedProcess(const GuardedProcess&) = delete;
  GuardedProcess& operator=(const GuardedProcess&) = delete;

  /// Starts the command. Call it once, before the others.
  api::Result<void> start(GuardedCommand command, Deadline deadline);
  /// Moves the time at which the processes are killed.
  void set_deadline(Deadline deadline) const { send_order({deadline}); }
  /// Does the same, and sends them SIGTERM.
  void terminate(Deadline deadline) const { send_order({deadline, true}); }
  /// Forwards signals for a few milliseconds. Returns the exit status, as a shell reports it, if the command has ended.
  std::optional<int> poll();

 private:
  void send_order(GuardOrder order) const;

  sigset_t handled_{};
  sigset_t mask_before_{};
  std::vector<pid_t> unrelated_;  ///< the descendants from before the command, such as a shell's process substitution
  int to_guard_{-1};
  pid_t guard_{-1};
};

}  // namespace starling::cli
