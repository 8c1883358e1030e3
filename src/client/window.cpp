#include "client/window.hpp"

namespace starling::client {

void Window::enter(std::size_t bytes) {
  std::unique_lock lock(mutex_);
  if (!fits(bytes)) {
    ++waiting_;
    changed_.wait(lock, [&] { return fits(bytes) && (half_empty() || calls_ == 0); });
    --waiting_;
  }
  ++calls_;
  bytes_ += bytes;
}

void Window::leave(std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  --calls_;
  bytes_ -= bytes;
  if (calls_ == 0 || (waiting_ > 0 && half_empty())) changed_.notify_all();
}

void Window::resize_toward(std::size_t target) {
  const std::lock_guard lock(mutex_);
  if (calls_max_ != target) calls_max_ < target ? ++calls_max_ : --calls_max_;
}

void Window::wait_until_empty() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return calls_ == 0; });
}

std::size_t Window::calls() const {
  const std::lock_guard lock(mutex_);
  return calls_;
}

}  // namespace starling::client
