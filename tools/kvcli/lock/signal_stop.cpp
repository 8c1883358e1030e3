#include "kvcli/lock/signal_stop.hpp"

#include <pthread.h>
#include <unistd.h>

namespace starling::cli {
namespace {

constexpr int listener_end_signal = SIGURG;  ///< harmless by default

}  // namespace

SignalStop::SignalStop(std::stop_source stop) {
  sigset_t awaited;
  sigemptyset(&awaited);
  sigaddset(&awaited, listener_end_signal);
  for (const int number : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2}) {
    struct sigaction action {};
    sigaction(number, nullptr, &action);
    if (action.sa_handler != SIG_IGN) sigaddset(&awaited, number);
  }
  pthread_sigmask(SIG_BLOCK, &awaited, &mask_before_);
  listener_ = std::thread([awaited, stop = std::move(stop)]() mutable {
    int number = 0;
    sigwait(&awaited, &number);
    if (number == listener_end_signal) return;
    kill(getpid(), number);  // makes it pending again
    stop.request_stop();
  });
}

SignalStop::~SignalStop() {
  stop_listening();
  pthread_sigmask(SIG_SETMASK, &mask_before_, nullptr);
}

void SignalStop::stop_listening() {
  if (!listener_.joinable()) return;
  pthread_kill(listener_.native_handle(), listener_end_signal);
  listener_.join();
}

}  // namespace starling::cli
