#include "cli/atomic/guarded_process.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstring>

#include "cli/output.hpp"

namespace starling::cli {
namespace {

constexpr std::array forwarded_signals{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH};
// The conventions of shells.
constexpr int status_not_executable = 126;
constexpr int status_not_found = 127;
constexpr int status_of_signals = 128;

struct KillOrder {
  pid_t group{};
  GuardedProcess::Deadline at{GuardedProcess::Deadline::max()};
};

/// Carries out the latest order when it is due, or when the socket closes.
[[noreturn]] void run_watchdog(int socket) {
  KillOrder order;
  for (pollfd input{socket, POLLIN, 0};;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(order.at - std::chrono::steady_clock::now());
    const int ready = poll(&input, 1, static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, INT_MAX)));
    if (ready > 0 ? read(socket, &order, sizeof order) <= 0 : left.count() <= 0) break;
  }
  if (order.group > 0) kill(-order.group, SIGKILL);
  _exit(0);
}

[[noreturn]] void execute(std::vector<std::string>& command, std::string& variable) {
  std::vector<char*> words;
  for (std::string& word : command) words.push_back(word.data());
  words.push_back(nullptr);
  putenv(variable.data());
  execvp(words.front(), words.data());
  const int error = errno;
  say(fmt::format("kvcli: cannot run '{}': {}", command.front(), std::strerror(error)));
  _exit(error == ENOENT ? status_not_found : status_not_executable);
}

api::Error cannot_start() {
  return {api::ErrorCode::overloaded, {}, fmt::format("cannot start the command: {}", std::strerror(errno))};
}

}  // namespace

GuardedProcess::GuardedProcess() : terminal_(open("/dev/tty", O_RDWR | O_CLOEXEC)) {
  sigemptyset(&handled_);
  for (const int number : forwarded_signals) sigaddset(&handled_, number);
  // A suspended process could not move the deadline, so Ctrl-Z is ignored.
  for (const int number : {SIGCHLD, SIGTSTP, SIGTTIN, SIGTTOU}) sigaddset(&handled_, number);
  pthread_sigmask(SIG_BLOCK, &handled_, &mask_before_);
  std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, the exit status is discarded
}

GuardedProcess::~GuardedProcess() {
  if (group_ > 0) {
    pass_terminal(group_, getpgrp());
    signal(SIGKILL);
  }
  for (const int descriptor : {to_watchdog_, terminal_})
    if (descriptor >= 0) close(descriptor);
  // The command is reaped last, so that its id is not reused while the watchdog may signal it.
  for (const pid_t child : {watchdog_, group_})
    if (child > 0) waitpid(child, nullptr, 0);
  pthread_sigmask(SIG_SETMASK, &mask_before_, nullptr);
}

api::Result<void> GuardedProcess::start(std::vector<std::string> command, std::string variable, Deadline deadline) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return cannot_start();
  to_watchdog_ = ends[0];
  watchdog_ = fork();
  if (watchdog_ == 0) {
    close(to_watchdog_);
    run_watchdog(ends[1]);
  }
  close(ends[1]);
  if (watchdog_ < 0) return cannot_start();
  setpgid(watchdog_, watchdog_);  // it must survive a signal to this process's group

  group_ = fork();
  if (group_ < 0) return cannot_start();
  setpgid(group_, group_);  // in both processes, since either may run first
  if (group_ > 0) return {};
  group_ = getpid();
  set_deadline(deadline);
  prctl(PR_SET_PDEATHSIG, SIGKILL);  // in case the watchdog is killed too
  if (std::chrono::steady_clock::now() >= deadline) raise(SIGKILL);
  pthread_sigmask(SIG_SETMASK, &mask_before_, nullptr);
  execute(command, variable);
}

void GuardedProcess::set_deadline(Deadline deadline) const {
  const KillOrder order{group_, deadline};
  // Without a watchdog the command must not run.
  if (send(to_watchdog_, &order, sizeof order, MSG_NOSIGNAL | MSG_DONTWAIT) < 0 && errno != EAGAIN) signal(SIGKILL);
}

void GuardedProcess::signal(int number) const { kill(-group_, number); }

std::optional<int> GuardedProcess::poll() {
  constexpr timespec period{.tv_sec = 0, .tv_nsec = 20'000'000};
  const int received = sigtimedwait(&handled_, nullptr, &period);
  if (std::ranges::count(forwarded_signals, received) > 0) {
    signal(received);
    signal(SIGCONT);
  }
  siginfo_t child{};
  waitid(P_PID, static_cast<id_t>(group_), &child, WEXITED | WSTOPPED | WNOHANG | WNOWAIT);
  if (child.si_pid == 0) return std::nullopt;
  if (child.si_code != CLD_STOPPED) return child.si_status + (child.si_code == CLD_EXITED ? 0 : status_of_signals);
  // The command gets the terminal only on demand, because others in a pipeline may be using it.
  const bool wants_terminal = child.si_status == SIGTTIN || child.si_status == SIGTTOU;
  if (child.si_status == SIGTSTP || (wants_terminal && pass_terminal(getpgrp(), group_))) signal(SIGCONT);
  return std::nullopt;
}

bool GuardedProcess::pass_terminal(pid_t from, pid_t to) const {
  return terminal_ >= 0 && tcgetpgrp(terminal_) == from && tcsetpgrp(terminal_, to) == 0;
}

}  // namespace starling::cli
