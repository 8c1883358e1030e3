#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "ring/ring.hpp"
#include "sim/fault.hpp"
#include "sim/moves.hpp"
#include "sim/world.hpp"

namespace starling::sim {

/// A state and the time it began.
template <class State>
class TimedState {
 public:
  void see(State state, Instant now) {
    if (state == state_) return;
    state_ = std::move(state);
    since_ = now;
  }
  void disturb(Instant now) { since_ = now; }
  const State& state() const { return state_; }
  bool has_been(const State& state, Instant since) const { return state_ == state && since_ <= since; }

 private:
  State state_{};
  Instant since_;
};

/// Tracks how long each machine, each path and the network have been in their current state. Nothing is expected of a
/// degraded one.
///
/// Poll before and after each fault, and periodically.
class Conditions {
 public:
  /// `full`: healthy except for a full disk. `gone`: killed or frozen.
  enum class Machine : std::uint8_t { degraded, healthy, full, gone };
  enum class Way : std::uint8_t { degraded, open, cut };

  Conditions(World& world, const MoveWatch& rings) : world_(world), rings_(rings) {}

  /// Subscribes to machine events, after the existing listeners.
  void watch();
  void poll();
  /// Records a fault, which polling might not observe.
  void on_fault(FaultKind kind, bool begins);
  /// Records that all faults have ended.
  void on_healed();

  bool is(HostIndex host, Machine condition, Instant since) const;
  /// Returns whether the disk has worked since then, even if full.
  bool disk_works(HostIndex host, Instant since) const { return machines_.at(host).disk_works.has_been(true, since); }
  /// Returns whether both directions have been in this condition since then.
  bool are(HostIndex a, HostIndex b, Way condition, Instant since) const;
  bool fair(Instant since) const { return fair_.has_been(true, since); }
  /// Returns whether all wall clocks have been within a minute of each other since then.
  bool clocks_agree(Instant since) const { return clocks_agree_.has_been(true, since); }
  /// Returns the host's ring, or null if it has changed since then.
  const ring::Ring* ring_of(HostIndex host, Instant since) const;
  /// Returns whether the host has served reads of the partition since then.
  bool reads(HostIndex host, PartitionId partition, Instant since) const;
  /// Returns the machine with this identity, if unique.
  std::optional<HostIndex> host_of(NodeId node) const;

 private:
  struct Seen {
    TimedState<Machine> condition;
    TimedState<bool> disk_works;
    TimedState<Epoch> epoch;
    TimedState<std::vector<PartitionId>> unread;
  };

  void on_started(HostIndex host);
  void on_committed(HostIndex host, const storage::Command& command);
  Seen& machine(HostIndex host);
  Machine condition_of(HostIndex host);
  Way way(HostIndex from, HostIndex to);

  World& world_;
  const MoveWatch& rings_;
  std::vector<Seen> machines_;
  std::map<std::pair<HostIndex, HostIndex>, TimedState<Way>> ways_;  ///< keyed with the smaller index first
  TimedState<bool> fair_;
  TimedState<bool> clocks_agree_;
  bool unnoticed_{};  ///< connections may stay silent for the whole run
  int hidden_{};      ///< active faults that polling cannot observe
};

}  // namespace starling::sim
