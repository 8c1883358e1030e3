#pragma once

#include <map>
#include <optional>

#include "sim/model/fault.hpp"
#include "sim/monitors/conditions.hpp"
#include "sim/monitors/moves.hpp"
#include "sim/workloads/atomic_workload.hpp"

namespace starling::sim {

/// Tracks where Exemption::unnoticed_rollback applies: to votes that one host lost while no node could detect it.
class LostVotes {
 public:
  LostVotes(World& world, const Conditions& conditions, const MoveWatch& moves, HostIndex forgetful)
      : world_(world), conditions_(conditions), moves_(moves), forgetful_(forgetful) {}

  /// Call when a clone or an unannounced restore begins or ends. `copy` is an element of `faults`.
  void on_copy(const Fault& copy, const std::map<std::size_t, Fault>& faults, const AtomicWorkload& atomics);
  /// Call when a host saves the second ring of an epoch.
  void on_second_ring(HostIndex saver);

  /// Returns the atomic keys that may have lost votes, and since when.
  const std::map<std::size_t, Instant>& atomic_keys() const { return atomic_keys_; }
  /// Returns since when any vote may be lost, or `unbounded`.
  Instant since() const { return since_; }
  bool has_split() const { return split_.has_value(); }
  /// Returns when the ring split, if no node could have prevented that and the nodes have reported it.
  std::optional<Instant> excused_split() const;

 private:
  World& world_;
  const Conditions& conditions_;
  const MoveWatch& moves_;
  HostIndex forgetful_;
  std::map<std::size_t, Instant> atomic_keys_;
  Instant since_ = unbounded;
  std::optional<Instant> split_;
  bool split_unwitnessed_{};
};

}  // namespace starling::sim
