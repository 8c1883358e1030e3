#pragma once

#include <cstdint>
#include <map>

#include "sites/runner/runner.hpp"

namespace starling::sites {

/// The longest time for which a request waits for a write.
inline constexpr Duration write_wait_max = 1min;
/// The time from a write until its readers wake, in which further writes can join it.
inline constexpr Duration batch_delay = 20ms;

/// Lets the long polls of links sleep until a replica has something new.
///
/// Each node counts its durable writes. A reader takes this *stamp* before it reads, and afterwards waits for another
/// one, so it either finds a write or is woken by it. The stamp is the same for all partitions, because a link reads
/// all of them.
class WriteSignal {
 public:
  explicit WriteSignal(Runner& runner);

  std::uint64_t stamp() const { return writes_; }
  /// Calls back once the stamp of any of these nodes differs or one of them is lost, or after `wait`. It takes some
  /// milliseconds at least, so that writes form batches.
  void await(const std::map<NodeId, std::uint64_t>& stamps, Duration wait, std::function<void()> then);

  /// Counts a write, and returns whether wake() must follow. Needs no Runner::run().
  bool count() {
    ++writes_;
    return !waiters_.empty();
  }
  void wake();

 private:
  void on_request(NodeId from, wire::AwaitWrite request, Callback<wire::Acknowledged> then);

  Runner& runner_;
  std::uint64_t writes_{};
  std::map<std::uint64_t, Callback<wire::Acknowledged>> waiters_;
  std::uint64_t last_waiter_{};
};

}  // namespace starling::sites
