#include "sites/pull/channel.hpp"

namespace starling::sites {

bool Channel::is_open() const { return !is_closed_ && link() != nullptr && !link()->paused; }

void Channel::close() {
  is_closed_ = true;
  wake_waiters();
}

void Channel::await_space(Priority priority, std::function<void()> then) {
  waiters_.insert(priority == Priority::rows ? waiters_.begin() : waiters_.end(), std::move(then));
  wake_waiters();
}

void Channel::end(const Window::Transfer& transfer, std::optional<std::uint64_t> bytes) {
  window_.end(transfer, bytes.value_or(0), local_.runner().now());
  if (!bytes) window_.on_failure();
  wake_waiters();
}

void Channel::wake_waiters() {
  if (std::exchange(is_waking_, true)) return;
  while (!waiters_.empty() && (window_.has_space() || is_closed_)) {
    const std::function<void()> waiter = std::move(waiters_.front());
    waiters_.pop_front();
    waiter();
  }
  is_waking_ = false;
}

}  // namespace starling::sites
