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

/// How something is, and since when.
template <class State>
class Lasting {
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

/// Since when each machine, each way between two of them and the weather have been as they are. Whatever is neither
/// wholly well nor wholly gone is ill, and tells nothing of what may be expected of it.
///
/// To be called before and after each fault, and now and then for what happens in between.
class Conditions {
 public:
  /// `full`: well but for its disk, which has room only for what makes room. `gone`: does nothing, killed or frozen.
  enum class Machine : std::uint8_t { ill, well, full, gone };
  enum class Way : std::uint8_t { ill, open, cut };

  Conditions(World& world, const MoveWatch& rings) : world_(world), rings_(rings) {}

  /// Hears of what machines do, after the listeners that are there already.
  void watch();
  void look();
  /// What it does may show in nothing that is looked at here.
  void on_fault(FaultKind kind, bool begins);
  /// All faults are over.
  void on_healed();

  bool is(HostIndex host, Machine condition, Instant since) const;
  /// Its disk has done whatever it was asked for, though it may have been full.
  bool disk_works(HostIndex host, Instant since) const { return machines_.at(host).disk_works.has_been(true, since); }
  /// Both ways.
  bool are(HostIndex a, HostIndex b, Way condition, Instant since) const;
  bool fair(Instant since) const { return fair_.has_been(true, since); }
  /// It has gone by the same ring since then; none where it has not.
  const ring::Ring* ring_of(HostIndex host, Instant since) const;
  /// It has answered reads of that partition since then.
  bool reads(HostIndex host, PartitionId partition, Instant since) const;
  /// The one machine that has this identity.
  std::optional<HostIndex> host_of(NodeId node) const;

 private:
  struct Seen {
    Lasting<Machine> condition;
    Lasting<bool> disk_works;
    Lasting<Epoch> epoch;
    Lasting<std::vector<PartitionId>> unread;
  };

  void on_started(HostIndex host);
  void on_committed(HostIndex host, const storage::Command& command);
  Seen& machine(HostIndex host);
  Machine condition_of(HostIndex host);
  Way way(HostIndex from, HostIndex to);

  World& world_;
  const MoveWatch& rings_;
  std::vector<Seen> machines_;
  std::map<std::pair<HostIndex, HostIndex>, Lasting<Way>> ways_;  ///< by the smaller one first
  Lasting<bool> fair_;
  bool unnoticed_{};  ///< connections may be silent for as long as the run lasts
  int hidden_{};      ///< faults under way that show nowhere else
};

}  // namespace starling::sim
