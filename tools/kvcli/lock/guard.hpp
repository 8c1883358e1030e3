#pragma once

#include <array>
#include <chrono>
#include <csignal>
#include <string>
#include <vector>

/// The process between kvcli and the command of a lock. It has a group and a name of its own, so that it is still there
/// to end the command when kvcli is killed or frozen.
namespace starling::cli {

inline constexpr std::array forwarded_signals{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH};

struct GuardedCommand {
  std::vector<std::string> words;
  std::string variable;  ///< NAME=VALUE, added to its environment
  sigset_t signal_mask{};
};

/// A message from kvcli to the guard.
struct GuardOrder {
  std::chrono::steady_clock::time_point kill_at;
  bool terminate{};  ///< send SIGTERM to all processes now
};

/// Turns a forked child into the guard, which runs the command and forwards signals to its group. When the command
/// ends, the latest order is due or `socket` closes, it kills all its descendants and exits with the command's status.
[[noreturn]] void run_guard(GuardedCommand command, int socket, GuardOrder order);

}  // namespace starling::cli
