#include "kvcli/lock/guard.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <fstream>
#include <iterator>
#include <optional>

#include "kvcli/lock/descendants.hpp"
#include "kvcli/output/exit_code.hpp"
#include "kvcli/output/output.hpp"

namespace starling::cli {
namespace {

// The conventions of shells.
constexpr int status_not_executable = 126;
constexpr int status_not_found = 127;
constexpr int status_killed = status_of_signals + SIGKILL;
constexpr int descriptors_of_scripts = 10;

/// Replaces the name and the command line that ps, pkill and killall see.
void set_process_title(const std::string& title) {
  prctl(PR_SET_NAME, title.c_str());
  std::ifstream file("/proc/self/cmdline");
  const std::string line(std::istreambuf_iterator<char>(file), {});
  char* const arguments = program_invocation_name;
  if (line.empty() || std::mismatch(line.begin(), line.end(), arguments).first != line.end()) return;
  std::fill_n(arguments, line.size(), '\0');
  title.copy(arguments, line.size() - 1);
}

[[noreturn]] void exit_unable_to_run(const GuardedCommand& command) {
  const int error = errno;
  say(fmt::format("kvcli: cannot run '{}': {}", command.words.front(), std::strerror(error)));
  _exit(error == ENOENT ? status_not_found : status_not_executable);
}

/// Has the kernel kill this process and its group when the guard dies, which holds the other end of `pipe`.
void die_with_guard(int pipe) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const int inherited = fcntl(pipe, F_DUPFD, descriptors_of_scripts);
  fcntl(inherited, F_SETOWN, -getpid());
  fcntl(inherited, F_SETSIG, SIGKILL);
  fcntl(inherited, F_SETFL, O_ASYNC);
}

/// Starts the command in a new process group, and returns its id.
pid_t start_in_group(GuardedCommand& command, const GuardOrder& order) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) exit_unable_to_run(command);
  const pid_t child = fork();
  if (child < 0) exit_unable_to_run(command);
  setpgid(child, child);  // in both processes, since either may run first
  if (child > 0) return child;
  die_with_guard(ends[0]);
  if (std::chrono::steady_clock::now() >= order.kill_at) raise(SIGKILL);
  std::vector<char*> words;
  for (std::string& word : command.words) words.push_back(word.data());
  words.push_back(nullptr);
  putenv(command.variable.data());
  pthread_sigmask(SIG_SETMASK, &command.signal_mask, nullptr);
  execvp(words.front(), words.data());
  exit_unable_to_run(command);
}

struct RunningCommand {
  pid_t group;  ///< also the command's process id
  pid_t kvcli_group;
  int terminal{open("/dev/tty", O_RDWR | O_CLOEXEC)};

  /// Makes `to` the terminal's foreground group if `from` is. Returns whether it did.
  bool pass_terminal(pid_t from, pid_t to) const {
    return terminal >= 0 && tcgetpgrp(terminal) == from && tcsetpgrp(terminal, to) == 0;
  }

  /// Reaps orphans, and returns the command's status if it has ended. The command stays a zombie, which reserves its
  /// id.
  std::optional<int> check_children() const {
    for (;;) {
      siginfo_t child{};
      waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT);
      if (child.si_pid == 0) return std::nullopt;
      if (child.si_pid == group) return child.si_status + (child.si_code == CLD_EXITED ? 0 : status_of_signals);
      waitpid(child.si_pid, nullptr, 0);
    }
  }

  /// Undoes Ctrl-Z. Gives the command the terminal only on demand, because others in a pipeline may be using it.
  void resume() const {
    siginfo_t child{};
    waitid(P_PID, static_cast<id_t>(group), &child, WSTOPPED | WNOHANG | WNOWAIT);
    const bool wants_terminal = child.si_status == SIGTTIN || child.si_status == SIGTTOU;
    if (child.si_status == SIGTSTP || (wants_terminal && pass_terminal(kvcli_group, group))) kill(-group, SIGCONT);
  }

  void forward_signals(int signals) const {
    for (signalfd_siginfo received{}; read(signals, &received, sizeof received) > 0;) {
      const auto number = static_cast<int>(received.ssi_signo);
      if (std::ranges::count(forwarded_signals, number) == 0) continue;
      kill(-group, number);
      kill(-group, SIGCONT);
    }
  }

  void terminate() const {
    for (const pid_t process : descendants())
      if (getpgid(process) != group) kill(process, SIGTERM);
    kill(-group, SIGTERM);
  }

  /// Returns the command's status, once it has ended or must be killed.
  int await_end(int socket, int signals, GuardOrder order) const {
    for (std::array<pollfd, 2> inputs{{{socket, POLLIN, 0}, {signals, POLLIN, 0}}};;) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(order.kill_at - std::chrono::steady_clock::now());
      poll(inputs.data(), inputs.size(), static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, INT_MAX)));
      forward_signals(signals);
      if (const auto status = check_children()) return *status;
      resume();
      const bool has_order = inputs[0].revents != 0;
      if (has_order ? read(socket, &order, sizeof order) <= 0 : left.count() <= 0) return status_killed;
      if (has_order && order.terminate) terminate();
    }
  }
};

}  // namespace

void run_guard(GuardedCommand command, int socket, GuardOrder order) {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, nullptr);
  const pid_t kvcli_group = getpgrp();
  setpgid(0, 0);
  set_process_title("lease-guard");
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const int signals = signalfd(-1, &all, SFD_CLOEXEC | SFD_NONBLOCK);
  if (signals < 0) exit_unable_to_run(command);

  const RunningCommand running{start_in_group(command, order), kvcli_group};
  const int status = running.await_end(socket, signals, order);
  running.pass_terminal(running.group, kvcli_group);
  kill(-running.group, SIGKILL);
  waitpid(running.group, nullptr, WNOHANG);
  kill_descendants();
  _exit(status);
}

}  // namespace starling::cli
