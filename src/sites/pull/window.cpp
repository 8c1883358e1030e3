#include "sites/pull/window.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"

namespace starling::sites {
namespace {

constexpr Duration tolerated_delay = 400ms;
constexpr Duration latency_period = 1min;

}  // namespace

Window::Transfer Window::begin(std::uint64_t reserved, Instant now) {
  reserved_ += reserved;
  return {reserved, delivered_, now};
}

void Window::end(const Transfer& transfer, std::uint64_t bytes, Instant now) {
  ensure(transfer.reserved <= reserved_, "a transfer ends once");
  reserved_ -= transfer.reserved;
  delivered_ += bytes;
  if (bytes == 0) return;

  const Duration latency = std::max<Duration>(now - transfer.began, 1ms);
  const Duration target = update_base(latency, now) + tolerated_delay;
  const std::uint64_t fitting = (delivered_ - transfer.delivered_before) * (target / 1ms) / (latency / 1ms);
  if (fitting > size_)
    size_ = std::min({fitting, 2 * size_, size_max});
  else if (transfer.reserved > 0)
    size_ = std::max((7 * size_ + fitting) / 8, size_min);
}

void Window::on_failure() { size_ = std::max(size_ / 2, size_min); }

Duration Window::update_base(Duration latency, Instant now) {
  if (now >= period_ends_) {
    lowest_before_ = std::exchange(lowest_, base_max);
    period_ends_ = now + latency_period;
  }
  lowest_ = std::min(lowest_, latency);
  return std::min(lowest_, lowest_before_);
}

}  // namespace starling::sites
