#include "runtime/process/start_job.hpp"

#include <fmt/format.h>

#include <condition_variable>
#include <cstdlib>
#include <mutex>
#include <utility>

#include "runtime/process/process.hpp"

namespace starling::runtime {

namespace {

/// After this many missed extensions, the service manager considers the node hung.
constexpr int missed_extensions_max = 3;
/// Longer than an automatic join or cluster creation takes.
constexpr std::uint64_t operator_after_ms = 10'000;

void extend_timeout(const std::stop_token& over, std::chrono::milliseconds every) {
  std::mutex mutex;
  std::condition_variable_any sleeping;
  std::unique_lock lock(mutex);
  while (!over.stop_requested()) {
    extend_start_timeout(every * missed_extensions_max);
    sleeping.wait_for(lock, over, every, [] { return false; });
  }
}

}  // namespace

void extend_start_timeout(Duration more) { notify_service_manager(fmt::format("EXTEND_TIMEOUT_USEC={}", more / 1us)); }

std::optional<Duration> watchdog_period() {
  const char* text = std::getenv("WATCHDOG_USEC");
  const Duration period = 1us * std::strtol(text != nullptr ? text : "0", nullptr, 10);
  return period > 0s ? std::optional(period) : std::nullopt;
}

Watchdog::Watchdog(Loop& loop) : timer_([&loop](uv_timer_t* timer) { return uv_timer_init(loop.get(), timer); }) {
  const auto notify = [](uv_timer_t*) { notify_service_manager("WATCHDOG=1"); };
  if (const auto period = watchdog_period())
    uv_timer_start(timer_.get(), notify, 0, static_cast<std::uint64_t>(*period / 4ms));
}

StartJob::StartJob(std::chrono::milliseconds every) {
  if (has_service_manager()) asking_ = std::jthread(extend_timeout, every);
}

void StartJob::over(std::string_view state) {
  if (asking_.joinable()) {
    asking_.request_stop();
    asking_.join();
  }
  notify_service_manager(fmt::format("READY=1\nSTATUS={}", state));
}

WaitForOperator::WaitForOperator(Loop& loop, StartJob& start, std::function<bool()> in_cluster)
    : start_(start),
      in_cluster_(std::move(in_cluster)),
      timer_([&loop](uv_timer_t* timer) { return uv_timer_init(loop.get(), timer); }) {
  timer_->data = this;
  uv_timer_start(
      timer_.get(), [](uv_timer_t* timer) { static_cast<WaitForOperator*>(timer->data)->end(); }, operator_after_ms, 0);
}

void WaitForOperator::end() {
  if (in_cluster_()) return;
  start_.over("in no cluster yet: 'kvcli status' says what to do");
}

}  // namespace starling::runtime
