#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>

#include "client/retry.hpp"

/// Shared by watches and locks, which wait on their caller's thread for longer than one call.
namespace starling::client {

/// The pause after a call that an outage has ended. The call has retried by itself, unless the client fails fast.
constexpr std::chrono::milliseconds outage_pause{200};

/// Sleeps until `time`. Returns false if `stop` came first.
inline bool sleep_until(std::chrono::steady_clock::time_point time, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_until(lock, stop, time, [] { return false; });
  return !stop.stop_requested();
}

}  // namespace starling::client
