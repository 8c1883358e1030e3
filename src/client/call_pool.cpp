#include "client/call_pool.hpp"

#include <utility>

namespace starling::client {

std::unique_ptr<Call> CallPool::take() {
  const std::lock_guard lock(mutex_);
  if (calls_.empty()) return std::make_unique<Call>();
  std::unique_ptr<Call> call = std::move(calls_.back());
  calls_.pop_back();
  return call;
}

void CallPool::keep(std::unique_ptr<Call> call) {
  constexpr std::size_t calls_max = 1024;
  constexpr std::size_t params_bytes_max = 1280;
  if (call->request.params().capacity() > params_bytes_max) return;
  // Reset outside the lock: destroying the callback may start new calls.
  *call = Call{.request = Request(call->request.take_memory())};
  const std::lock_guard lock(mutex_);
  if (calls_.size() < calls_max) calls_.push_back(std::move(call));
}

}  // namespace starling::client
