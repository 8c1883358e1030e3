#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#ifdef __cpp_impl_coroutine
#include <coroutine>
#endif

#include "starling/result.hpp"

namespace starling::api::of_client {

/// Pass `Client::later` instead of a callback to get a future:
///
///     auto user = client->get("user", {}, Client::later);
///     auto cart = client->get("cart", {}, Client::later);   // both are under way
///     show(user.get(), cart.get());                         // get() waits
///
/// or, in a coroutine, `Result<Reading> user = co_await client->get("user", {}, Client::later);`
struct LaterTag {};

/// The future result of a call. Dropping it does not cancel the call.
template <class T>
class Later {
 public:
  /// Calls `start` with the callback that receives the result.
  template <class Start>
  explicit Later(LaterTag, Start&& start) : state_(std::make_shared<State>()) {
    start(Callback<T>([state = state_](Result<T> result) { state->complete(std::move(result)); }));
  }

  /// Waits for the result and moves it out. Call it once, and not from a callback, which would deadlock.
  Result<T> get() {
    std::unique_lock lock(state_->mutex);
    state_->changed.wait(lock, [&] { return state_->result.has_value(); });
    return *std::move(state_->result);
  }
  /// Returns whether the result arrived within `time`.
  bool wait_for(std::chrono::milliseconds time) const {
    std::unique_lock lock(state_->mutex);
    return state_->changed.wait_for(lock, time, [&] { return state_->result.has_value(); });
  }

#ifdef __cpp_impl_coroutine
  /// Resumes a coroutine on the client's thread, where the rules for callbacks apply.
  bool await_ready() const { return wait_for({}); }
  bool await_suspend(std::coroutine_handle<> waiting) {
    const std::lock_guard lock(state_->mutex);
    if (state_->result) return false;
    state_->waiting = waiting.address();
    return true;
  }
  Result<T> await_resume() { return get(); }
#endif

 private:
  struct State {
    void complete(Result<T> outcome) {
      std::unique_lock lock(mutex);
      result.emplace(std::move(outcome));
      changed.notify_all();
      lock.unlock();
#ifdef __cpp_impl_coroutine
      if (waiting) std::coroutine_handle<>::from_address(waiting).resume();
#endif
    }

    std::mutex mutex;
    std::condition_variable changed;
    std::optional<Result<T>> result;
    void* waiting{};  ///< the address of a coroutine
  };

  std::shared_ptr<State> state_;
};

}  // namespace starling::api::of_client
