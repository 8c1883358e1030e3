#include "runtime/process/hang_up.hpp"

#include <atomic>
#include <csignal>

namespace starling::runtime {

namespace {

std::atomic<bool> hung_up{false};
std::atomic<uv_async_t*> to_wake{nullptr};

/// Handles the signal. Must be async-signal-safe.
void note(int) {
  hung_up = true;
  if (uv_async_t* waker = to_wake) uv_async_send(waker);
}

}  // namespace

void install_sighup_handler() { std::signal(SIGHUP, note); }

bool take_hang_up() { return hung_up.exchange(false); }

HangUp::HangUp(Loop& loop, std::function<void()> heard)
    : heard_(std::move(heard)), waker_([&loop](uv_async_t* waker) {
        return uv_async_init(loop.get(), waker, [](uv_async_t* woken) {
          if (woken->data != nullptr) static_cast<HangUp*>(woken->data)->poll();
        });
      }) {
  waker_->data = this;
  uv_unref(waker_.as_handle());
  to_wake = waker_.get();
  if (hung_up) uv_async_send(waker_.get());
}

HangUp::~HangUp() { to_wake = nullptr; }

void HangUp::poll() {
  if (take_hang_up()) heard_();
}

}  // namespace starling::runtime
