#pragma once

#include "port/peers.hpp"
#include "wire/atomic_operation.hpp"

namespace starling::atomic {

/// Keeps the retry window true when the cluster's time jumps or this process is frozen.
class ClockGuard {
 public:
  explicit ClockGuard(Instant now) : last_(now), steady_since_(now), stall_began_(now), stall_ended_(now) {}

  /// Call it in every step, and at least once a second.
  void observe(const port::View& view);
  /// Returns whether the cluster's time has kept pace with this node's timer for a whole retry window. Only then does a
  /// receipt's date show that it is old.
  bool is_steady() const;
  /// Returns whether the time is unknown, or has jumped within the retry window. Learning it at the start is no jump.
  bool has_jumped() const { return !is_known_ || (was_reset_ && !is_steady()); }
  /// Returns by how much the clock of a cluster's only member was set back, if that was its last jump.
  std::uint64_t set_back_ms() const { return set_back_ms_; }
  /// Adds the time that a write may have waited unread to its age: it may have been retried elsewhere since.
  void add_stall(wire::AtomicOperation& operation) const;

 private:
  Instant last_;
  std::uint64_t last_ms_{};
  std::uint64_t set_back_ms_{};
  Instant steady_since_;
  bool is_known_{};
  bool was_reset_{};  ///< `steady_since_` has moved since the time was first known
  Instant stall_began_;
  Instant stall_ended_;
};

}  // namespace starling::atomic
