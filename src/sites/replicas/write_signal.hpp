#pragma once

#include <cstdint>
#include <map>

#include "sites/runner/runner.hpp"

namespace starling::sites {

/// The longest time for which a request waits for a write.
inline constexpr Duration write_wait_max = 1min;

/// Lets long polls sleep until a replica has something new.
///
/// Each node counts its durable writes. A reader takes this *stamp* before it reads, and afterwards waits for another
/// one, so it either finds a write or is woken by it. The stamp is the same for all partitions: that costs a write
/// next to nothing, and a busy node would wake its readers anyway.
class WriteSignal {
 public:
  explicit WriteSignal(Runner& runner);

  std::uint64_t stamp(bool registers_only) const { return registers_only ? register_writes_ : writes_; }
  /// Acts as LocalSite::await_write().
  void await(const std::map<NodeId, std::uint64_t>& stamps, Duration wait, bool registers_only,
             std::function<void()> then);

  /// Counts a write, and returns whether wake() must follow. Needs no Runner::run().
  bool count(bool may_be_register) {
    ++writes_;
    if (may_be_register) ++register_writes_;
    return !waiters_.empty() || (may_be_register && !register_waiters_.empty());
  }
  void wake(bool may_be_register);

 private:
  using Waiters = std::map<std::uint64_t, Callback<wire::Acknowledged>>;

  void on_request(NodeId from, wire::AwaitWrite request, Callback<wire::Acknowledged> then);

  Runner& runner_;
  std::uint64_t writes_{};
  std::uint64_t register_writes_{};
  Waiters waiters_;
  Waiters register_waiters_;
  std::uint64_t last_waiter_{};
};

}  // namespace starling::sites
