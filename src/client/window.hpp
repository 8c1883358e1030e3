#pragma once

#include <condition_variable>
#include <cstddef>
#include <mutex>

namespace starling::client {

/// Limits the calls and bytes that a bulk loader has in flight: enter() blocks at the limit. A call larger than the
/// window runs alone.
class Window {
 public:
  explicit Window(std::size_t calls_max, std::size_t bytes_max = 16 * 1024 * 1024)
      : calls_max_(calls_max), bytes_max_(bytes_max) {}

  void enter(std::size_t bytes);
  /// Releases a call, from any thread. The window may be destroyed once wait_until_empty() has returned.
  void leave(std::size_t bytes);
  /// Moves the limit of calls by one toward `target`.
  void resize_toward(std::size_t target);
  void wait_until_empty();
  /// Returns the number of calls in flight.
  std::size_t calls() const;

 private:
  bool fits(std::size_t bytes) const { return calls_ == 0 || (calls_ < calls_max_ && bytes_ + bytes <= bytes_max_); }
  /// Returns whether to wake a loader. Waiting until half is free lets it start many calls at once.
  bool half_empty() const { return calls_ <= calls_max_ / 2 && bytes_ <= bytes_max_ / 2; }

  std::size_t calls_max_;  ///< under the mutex
  const std::size_t bytes_max_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t calls_{}, bytes_{}, waiting_{};  ///< under the mutex
};

}  // namespace starling::client
