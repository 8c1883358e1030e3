#include "client/background.hpp"

#include <pthread.h>

#include <csignal>
#include <mutex>
#include <random>
#include <thread>
#include <vector>

#include "client/dispatcher.hpp"
#include "client/error.hpp"
#include "client/forks.hpp"
#include "client/loop.hpp"

namespace starling::client {
namespace {

std::uint64_t random_seed() {
  std::random_device device;
  return (std::uint64_t{device()} << 32) | device();
}

}  // namespace

void leave_signals_to_others() {
  sigset_t all;
  sigfillset(&all);
  for (int own : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGSYS, SIGPROF}) sigdelset(&all, own);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
}

/// Lives until its thread has ended, which may be after the Background.
struct Background::Running {
  Running(api::ClientOptions options_given, Credentials credentials, std::vector<HostPort> configured);

  /// In a child of the process that made it.
  bool is_a_parents() const { return born != forks(); }
  bool on_own_thread() const { return std::this_thread::get_id() == thread.get_id(); }
  void stop();

  void on_wake();
  void on_tick();
  void start_what_came();
  /// Ends every call, and those that their callbacks make.
  void end_all();

  const std::uint64_t born{forks()};
  api::ClientOptions options;
  Loop loop;
  std::unique_ptr<Dispatcher> dispatcher;
  std::mutex mutex;
  std::vector<std::unique_ptr<Call>> inbox;  ///< under the mutex
  bool stopping{};                           ///< under the mutex
  std::vector<std::unique_ptr<Call>> taken;  ///< from the inbox; begun up to `next`
  std::size_t next{};
  bool ends_itself{};  ///< nothing waits for the thread
  Running* left_before{};
  Ticker ticker;
  Waker waker;
  std::thread thread;
};

Background::Running::Running(api::ClientOptions options_given, Credentials credentials,
                             std::vector<HostPort> configured)
    : options(std::move(options_given)),
      dispatcher(std::make_unique<Dispatcher>(loop, options, std::move(credentials), std::move(configured),
                                              Random(random_seed()))),
      ticker(loop, [this] { on_tick(); }),
      waker(loop, [this] { on_wake(); }),
      thread([this] {
        leave_signals_to_others();
        on_tick();
        loop.run();
        if (ends_itself) delete this;
      }) {}

void Background::Running::stop() {
  {
    std::lock_guard lock(mutex);
    stopping = true;
  }
  waker.wake();
}

void Background::Running::on_wake() {
  bool end;
  {
    std::lock_guard lock(mutex);
    end = stopping;
  }
  if (end) return end_all();
  start_what_came();
  ticker.every(dispatcher->tick_period());
}

/// A callback may end the client in the middle of this, and the calls after it with it.
void Background::Running::start_what_came() {
  {
    std::lock_guard lock(mutex);
    if (taken.empty()) taken.swap(inbox);
    for (std::unique_ptr<Call>& call : inbox) taken.push_back(std::move(call));
    inbox.clear();
  }
  while (next < taken.size()) dispatcher->start(std::move(taken[next++]));
  taken.clear();
  next = 0;
}

void Background::Running::end_all() {
  dispatcher->stop();
  for (bool more = true; more;) {
    start_what_came();
    std::lock_guard lock(mutex);
    more = !inbox.empty();
  }
  loop.stop();
}

void Background::Running::on_tick() {
  dispatcher->tick();
  ticker.every(dispatcher->tick_period());
}

Background::Background(api::ClientOptions options, Credentials credentials, std::vector<HostPort> configured)
    : running_(new Running(std::move(options), std::move(credentials), std::move(configured))) {}

Background::~Background() {
  if (running_->is_a_parents()) {
    // Its sockets are the parent's too, and closing them by the book would speak for it. Kept where leak checkers see
    // it.
    static Running* left = nullptr;
    running_->left_before = std::exchange(left, running_);
  } else if (running_->on_own_thread()) {
    running_->ends_itself = true;
    running_->thread.detach();
    running_->end_all();
  } else {
    running_->stop();
    running_->thread.join();
    delete running_;
  }
}

const api::ClientOptions& Background::options() const { return running_->options; }
bool Background::on_own_thread() const { return running_->on_own_thread(); }
bool Background::was_disturbed() const { return running_->dispatcher->was_disturbed(); }

/// A forked child takes no lock of its parent's client: the thread that held it is not there.
std::unique_ptr<Call> Background::new_call() const {
  return running_->is_a_parents() ? std::make_unique<Call>() : running_->dispatcher->new_call();
}

void Background::submit(std::unique_ptr<Call> call) {
  if (running_->is_a_parents())
    return call->finish(refuse(api::ErrorCode::invalid,
                               "this client was opened before the process forked, and is the parent's: open one in the "
                               "child"));
  bool first;
  {
    std::lock_guard lock(running_->mutex);
    first = running_->inbox.empty();
    running_->inbox.push_back(std::move(call));
  }
  if (first) running_->waker.wake();
}

}  // namespace starling::client
