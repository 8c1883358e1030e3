#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <thread>

#include "runtime/process/process.hpp"

using namespace starling::runtime;
using namespace std::chrono_literals;

namespace {

/// Runs `body` in a child process, since signal handlers belong to a whole process. Returns its wait status.
int status_of(int (*body)()) {
  const pid_t child = fork();
  if (child == 0) {
    std::signal(SIGTERM, SIG_DFL);
    _exit(body());
  }
  int status = -1;
  waitpid(child, &status, 0);
  return status;
}

/// Raises SIGTERM and SIGINT while a loop runs. Returns how often the loop was told to stop.
int run_until_signalled() {
  Loop loop;
  int stops = 0;
  StopSignals signals(loop, [&] {
    ++stops;
    loop.stop();
  });
  std::raise(SIGTERM);
  std::raise(SIGINT);
  loop.run();
  return stops;
}

}  // namespace

TEST_CASE("signals that arrive together ask for one stop") {
  const int status = status_of(run_until_signalled);
  REQUIRE(WIFEXITED(status));
  CHECK(WEXITSTATUS(status) == 1);
}

TEST_CASE("a signal that arrives between two loops stops the second") {
  const int status = status_of([] {
    {
      Loop first;
      StopSignals signals(first, [] {});
    }
    std::raise(SIGTERM);  // as while a node opens its storage, after it has resolved its host name
    alarm(10);
    Loop second;
    StopSignals signals(second, [&] { second.stop(); });
    second.run();
    return 0;
  });
  CHECK(status == 0);
}

TEST_CASE("SIGTERM never gets its default action back while the process stops") {
  const auto saw_default_action = [] {
    static std::atomic<bool> watching{false};
    std::thread([] {
      for (bool handled = false;; watching = true) {
        struct sigaction action {};
        sigaction(SIGTERM, nullptr, &action);
        if (handled && action.sa_handler == SIG_DFL) _exit(1);
        handled = action.sa_handler != SIG_DFL;
      }
    }).detach();
    while (!watching) std::this_thread::yield();
    run_until_signalled();
    return 0;
  };
  for (int attempt = 0; attempt < 50; ++attempt) REQUIRE(status_of(saw_default_action) == 0);
}

TEST_CASE("a signal that comes a second after the first ends the process") {
  const int status = status_of([] {
    run_until_signalled();
    std::this_thread::sleep_for(1100ms);
    close(STDERR_FILENO);
    std::raise(SIGTERM);
    return 0;
  });
  REQUIRE(WIFEXITED(status));
  CHECK(WEXITSTATUS(status) == 1);
}
