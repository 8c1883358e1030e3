#include "kvcli/lock/guarded_process.hpp"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "kvcli/lock/descendants.hpp"
#include "kvcli/output/exit_code.hpp"

namespace starling::cli {
namespace {

api::Error cannot_start() {
  return {api::ErrorCode::overloaded, {}, fmt::format("cannot start the command: {}", std::strerror(errno))};
}

}  // namespace

GuardedProcess::GuardedProcess() : unrelated_(descendants()) {
  sigemptyset(&handled_);
  for (const int number : forwarded_signals) sigaddset(&handled_, number);
  // A suspended process could not move the deadline, so Ctrl-Z is ignored.
  for (const int number : {SIGCHLD, SIGTSTP, SIGTTIN, SIGTTOU}) sigaddset(&handled_, number);
  pthread_sigmask(SIG_BLOCK, &handled_, &mask_before_);
  std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, the exit status is discarded
  prctl(PR_SET_CHILD_SUBREAPER, 1);
}

GuardedProcess::~GuardedProcess() {
  if (to_guard_ >= 0) close(to_guard_);
  if (guard_ > 0) waitpid(guard_, nullptr, 0);
  prctl(PR_SET_CHILD_SUBREAPER, 0);
  pthread_sigmask(SIG_SETMASK, &mask_before_, nullptr);
}

api::Result<void> GuardedProcess::start(GuardedCommand command, Deadline deadline) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return cannot_start();
  to_guard_ = ends[0];
  guard_ = fork();
  if (guard_ == 0) {
    close(to_guard_);
    run_guard(std::move(command), ends[1], {deadline});
  }
  close(ends[1]);
  if (guard_ < 0) return cannot_start();
  return {};
}

void GuardedProcess::send_order(GuardOrder order) const {
  // If this fails, the guard keeps its last deadline, or poll() finds it dead.
  send(to_guard_, &order, sizeof order, MSG_NOSIGNAL | MSG_DONTWAIT);
}

std::optional<int> GuardedProcess::poll() {
  constexpr timespec period{.tv_sec = 0, .tv_nsec = 20'000'000};
  const int received = sigtimedwait(&handled_, nullptr, &period);
  if (std::ranges::count(forwarded_signals, received) > 0) kill(guard_, received);
  int status = 0;
  if (waitpid(guard_, &status, WNOHANG | WUNTRACED) <= 0) return std::nullopt;
  if (WIFSTOPPED(status)) {
    kill(guard_, SIGCONT);
    return std::nullopt;
  }
  guard_ = -1;
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  kill_descendants(unrelated_);
  return status_of_signals + SIGKILL;
}

}  // namespace starling::cli
