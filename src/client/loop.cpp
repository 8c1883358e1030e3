#include "client/loop.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "base/ensure.hpp"
#include "client/resolver.hpp"

namespace starling::client {
namespace {

/// For the first loop of a process. Where libuv does not find them all it may end the program.
constexpr std::size_t descriptors_of_a_loop = 6;

void look_for_descriptors() {
  std::array<int, descriptors_of_a_loop> found{};
  int error = 0;
  for (int& descriptor : found) {
    descriptor = eventfd(0, EFD_CLOEXEC);
    if (descriptor < 0) error = errno;
  }
  for (const int descriptor : found)
    if (descriptor >= 0) close(descriptor);
  if (error != 0) throw std::system_error(error, std::generic_category());
}

}  // namespace

Loop::Loop() {
  look_for_descriptors();
  if (const int status = uv_loop_init(loop_); status != 0) throw std::system_error(-status, std::generic_category());
  prepare_.reset(new uv_prepare_t{});
  uv_prepare_init(loop_, prepare_.get());
  prepare_->data = this;
  uv_prepare_start(prepare_.get(), [](uv_prepare_t* prepare) { static_cast<Loop*>(prepare->data)->flush(); });
  resolver_ = std::make_unique<Resolver>(*this);
}

Loop::Loop(uv_loop_t& host) : loop_(&host) { resolver_ = std::make_unique<Resolver>(*this); }

Loop::~Loop() {
  if (loop_ != &own_) return;
  resolver_.reset();
  prepare_.reset();
  uv_run(loop_, UV_RUN_DEFAULT);  // the close callbacks
  ensure(uv_loop_close(loop_) == 0, "a handle outlived its loop");
}

void Loop::flush() {
  // A flush may find its connection broken, and who hears of that may ask others to flush.
  while (!dirty_.empty()) {
    flushing_.swap(dirty_);
    while (!flushing_.empty()) {
      Flushable* next = flushing_.back();
      flushing_.pop_back();
      next->flush();
    }
  }
}

Ticker::Ticker(Loop& loop, std::function<void()> on_tick)
    : on_tick_(std::make_unique<std::function<void()>>(std::move(on_tick))), timer_(new uv_timer_t{}) {
  uv_timer_init(loop.raw(), timer_.get());
  timer_->data = on_tick_.get();
}

void Ticker::every(std::chrono::milliseconds period) {
  if (period == period_) return;
  period_ = period;
  auto count = static_cast<std::uint64_t>(period.count());
  uv_timer_start(
      timer_.get(), [](uv_timer_t* timer) { (*static_cast<std::function<void()>*>(timer->data))(); }, count, count);
}

Waker::Waker(Loop& loop, std::function<void()> on_wake)
    : on_wake_(std::make_unique<std::function<void()>>(std::move(on_wake))), async_(new uv_async_t{}) {
  uv_async_init(loop.raw(), async_.get(),
                [](uv_async_t* async) { (*static_cast<std::function<void()>*>(async->data))(); });
  async_->data = on_wake_.get();
}

}  // namespace starling::client
