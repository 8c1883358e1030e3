#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "ring/ring.hpp"
#include "sim/check/calm.hpp"
#include "sim/check/clocks.hpp"
#include "sim/model/fault.hpp"
#include "sim/monitors/moves.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// A state and the time it began. The first state counts as older than the run.
template <class State>
class TimedState {
 public:
  void see(State state, Instant now) {
    if (state == state_) return;
    if (state_) disturb(now);
    state_ = std::move(state);
  }
  void disturb(Instant now) { since_ = std::max(since_, now); }
  const std::optional<State>& state() const { return state_; }
  bool has_been(const State& state, Instant since) const { return state_ == state && since_ <= since; }

 private:
  std::optional<State> state_;
  Instant since_{Duration::min()};
};

/// Tracks how long each machine, each path and the network have been in their current state.
///
/// Poll once the cluster is founded, before and after each fault, and periodically.
class Conditions {
 public:
  /// `slow`: serves, on a slow disk. `silent`: frozen, or a write hangs on its disk.
  enum class Machine : std::uint8_t { degraded, serving, slow, silent };
  enum class Way : std::uint8_t { degraded, open, cut };

  Conditions(World& world, const MoveWatch& rings) : world_(world), rings_(rings) {}

  /// Subscribes to machine events, after the existing listeners.
  void watch();
  void poll();
  /// Records a fault, which polling might not observe.
  void on_fault(FaultKind kind);
  /// Records that all disks have returned to a snapshot.
  void on_rolled_back() { was_rolled_back_ = true; }
  bool was_rolled_back() const { return was_rolled_back_; }

  bool is(HostIndex host, Machine condition, Instant since) const;
  bool has_quick_disk(HostIndex host, Instant since) const { return machines_.at(host).is_quick.has_been(true, since); }
  bool has_space(HostIndex host, Instant since) const { return machines_.at(host).has_space.has_been(true, since); }
  bool knows_disk_is_full(HostIndex host, Instant since) const {
    return machines_.at(host).refuses.has_been(true, since);
  }
  /// Returns whether the disk has worked since then, even if full, and had no damage.
  bool disk_works(HostIndex host, Instant since) const { return machines_.at(host).disk_works.has_been(true, since); }
  /// Returns whether the host has been silent since then, and nothing has kept that from `to`.
  bool is_known_silent(HostIndex host, HostIndex to, Instant since) const;
  /// Returns whether no process has had this identity since then.
  bool is_dead(NodeId node, Instant since) const;
  /// Returns whether both directions have been in this condition since then.
  bool are(HostIndex a, HostIndex b, Way condition, Instant since) const;
  bool fair(Instant since) const { return fair_.has_been(true, since); }
  /// Returns whether nothing can have held a request back since then.
  bool prompt(Instant since) const { return prompt_.has_been(true, since); }
  /// Returns whether the cluster existed then.
  bool founded(Instant by) const { return founded_ <= by; }
  /// Returns whether every member has known since then that the upgrade is finished.
  bool upgraded(Instant since) const { return upgraded_.has_been(true, since); }
  /// Returns whether all partitions have kept their replicas since then.
  bool nothing_moved(Instant since) const { return newest_move_.has_been(*newest_move_.state(), since); }
  /// Returns whether an attempt of a write has had to read more replicas than its quorum since then.
  bool widened_read(Instant since) const { return !widened_reads_.has_been(*widened_reads_.state(), since); }
  /// Returns the host's ring, if it has one.
  const ring::Ring* ring_of(HostIndex host) const { return rings_.ring_of(host); }
  /// Returns the rings that the host may have gone by since then.
  std::vector<const ring::Ring*> rings_of(HostIndex host, Instant since) const;
  /// Returns whether the host's node has returned to a ring from before the first user, and so cannot verify the new
  /// contexts. A copy of the node on another machine may have had the later ring.
  bool has_forgotten_secret(HostIndex host) const;
  /// Returns whether the host has served reads of the partition since then.
  bool reads(HostIndex host, PartitionId partition, Instant since) const;
  /// Returns whether the host has, at some time since then, had lost votes and too few other members to admit it.
  bool awaits_admission(HostIndex host, Instant since) const {
    return !machines_.at(host).may_vote.has_been(true, since);
  }
  /// Returns the machine that has this identity, and of a node and its copy the running one.
  std::optional<HostIndex> host_of(NodeId node) const;

  /// Returns the times at which wrong clocks may have moved deadlines.
  const Clocks& clocks() const { return clocks_; }
  const Calm& calm() const { return calm_; }
  /// Returns whether a node may have known fewer than three right clocks, or than all, at some time since then.
  bool lacks_clocks(Instant since) const { return !outvoted_.has_been(true, since); }
  /// Returns whether the host's process had had the time to hear another member's clock by then.
  bool has_heard_clock(HostIndex host, Instant by) const { return machines_.at(host).heard_clock_at <= by; }

 private:
  struct Seen {
    TimedState<Machine> condition;
    TimedState<bool> is_quick;
    TimedState<bool> has_space;
    TimedState<bool> refuses;  ///< from a write that found no space until a check finds some
    TimedState<bool> disk_works;
    std::map<HostIndex, TimedState<bool>> informs;  ///< false while its report of a hanging disk is held back
    TimedState<bool> may_vote;                      ///< it is admitted, or reaches the members that can admit it
    TimedState<bool> clock_is_right;
    bool clock_misleads{};  ///< a node may go by a wrong reading of it
    Instant heard_clock_at{unbounded};
    TimedState<std::vector<PartitionId>> unread;
    std::vector<std::pair<Instant, ring::Ring>> rings;  ///< each with the poll that first saw it
  };

  void on_started(HostIndex host);
  void on_committed(HostIndex host, const storage::Command& command, const Result<storage::Answer>& answer);
  Seen& machine(HostIndex host);
  Machine condition_of(HostIndex host);
  Way way(HostIndex from, HostIndex to);
  void poll_machines();
  void poll_network();
  void poll_admissions();
  void poll_clocks();
  void poll_uncertainty();
  void poll_calm();
  /// Returns the running hosts that have a ring.
  std::vector<HostIndex> members() const;
  /// Returns whether every member has had the time to hear the host's present clock.
  bool is_heard_by_all(HostIndex host) const;
  /// Records a fault of the clocks since the last poll.
  void add_clock_fault(Exemption kind, Duration error);
  /// Returns the other members of its ring whose present clock the host has had the time to hear.
  std::vector<HostIndex> clocks_heard_by(HostIndex host) const;

  World& world_;
  const MoveWatch& rings_;
  std::vector<Seen> machines_;
  std::map<NodeId, TimedState<bool>> running_;
  std::map<std::pair<HostIndex, HostIndex>, TimedState<Way>> ways_;  ///< keyed with the smaller index first
  TimedState<bool> fair_;
  TimedState<bool> prompt_;
  TimedState<bool> upgraded_;
  TimedState<Epoch> newest_move_;
  TimedState<std::uint64_t> widened_reads_;
  TimedState<bool> outvoted_;
  Clocks clocks_;
  bool probes_were_slow_{};  ///< a node may still go by such a probe
  bool timers_drifted_{};    ///< likewise
  TimedState<bool> timers_are_right_;
  TimedState<bool> is_calm_;
  Calm calm_;
  Instant founded_{unbounded};
  Instant polled_;
  std::set<NodeId> knew_secret_;
  bool was_rolled_back_{};
  bool unnoticed_{};  ///< connections may stay silent for the whole run
};

}  // namespace starling::sim
