#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/check/checker.hpp"
#include "sim/check/convergence.hpp"
#include "sim/model/fault_spec.hpp"
#include "sim/monitors/link_paths.hpp"
#include "sim/setting.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

struct TrialConfig {
  std::uint64_t seed = 1;
  std::optional<std::size_t> hosts{};  ///< that found the cluster; without it the seed draws 1 to 7
  EngineKind engine = EngineKind::log;
  Duration faults_for = 20s;  ///< some seeds take their time, and four times as long
  /// After the last fault each step of the way back must be done within this: see Recovery.
  Duration recovery = 60s;
  Convergence convergence = Convergence::by_itself;
  RingChanges ring_changes = RingChanges::by_seed;
  bool backups{};  ///< in every seed, not only in some
  bool data_model{};  ///< likewise atomic keys, expiry and overwrite
  bool lost_state{};  ///< likewise rollbacks or damage, also between the stages of a ring change
  bool maintenance{};  ///< no faults but the steps of an operator (maintenance.hpp)
  bool pressure{};  ///< no faults but a limit of capacity (pressure.hpp); the other options are ignored
  bool scaling{};   ///< the wanted members change at random (scaling.hpp); likewise, but for the engine
  std::optional<bool> collections{};  ///< whether clients use them; without it the seed decides
  std::uint32_t replicas = 3;
  bool machines{};  ///< machines of several nodes fail, stop, join and leave as a whole
  bool http{};      ///< FetchClients work too; implies `data_model`
  bool feed{};      ///< FeedReaders work too
  bool aged{};      ///< the clusters begin old (faults/age.hpp), and must end young (young_size.hpp)
  bool erasure{};   ///< an operator orders erasures during the faults, and one is checked at the end
  bool sites{};     ///< two or three linked clusters (sites_setting.hpp)
  /// Of the faults that are drawn, those that happen, by their number; without it all of them. What is drawn is the
  /// same either way.
  std::optional<std::set<std::size_t>> only;
  /// Everything is put right after so long already. What comes before is the same.
  std::optional<Duration> stop_after;
  bool keeps_log{};
  std::optional<std::size_t> followed_key{};  ///< the log also shows each change of its rows
  std::uint64_t schedule{};  ///< see WorldConfig
  /// These faults happen in place of those that the seed draws. One that cannot happen as it is described, and that
  /// `only` does not leave out, violates the rule `scenario`.
  std::optional<std::vector<FaultSpec>> faults{};
};

struct TrialResult {
  std::uint64_t seed{};
  std::uint64_t schedule{};
  std::size_t hosts{};
  std::uint64_t trace{};
  std::uint64_t events{};
  std::size_t done{};
  std::size_t refused{};
  std::size_t in_doubt{};
  std::size_t stood_in{};  ///< of those done: writes that stand-ins were needed for
  std::size_t restored{};  ///< states that a backup had kept
  std::size_t restored_large{};  ///< large values among them
  std::size_t resyncs{};  ///< of members that were excluded
  std::size_t actors{};    ///< under how many names dots were issued
  Epoch epoch;             ///< of the last ring
  Duration simulated{};
  Duration recovered_in{};
  std::map<std::size_t, Fault> faults;  ///< those that were not left out, by their number
  std::map<FaultKind, std::size_t> faults_by_kind;
  Coverage coverage;
  PathCounts paths;  ///< of linked sites
  std::vector<Violation> violations;
  std::string log;    ///< what the nodes have logged, if the configuration asks for it
  std::string story;  ///< of the first key with a violation
};

/// One seed: found a cluster, let clients work while things go wrong (safety), then heal a core of
/// nodes and demand that they make progress and converge in time (liveness), then check what the
/// clients saw and what every replica holds. Some seeds leave one node dead for ever.
TrialResult run_trial(const TrialConfig& config);

/// How long things go wrong in it.
Duration length_of(const TrialConfig& config);

/// What would go wrong in it, by number.
std::map<std::size_t, Fault> faults_of(const TrialConfig& config);

/// Returns the same faults as a value for TrialConfig::faults.
std::vector<FaultSpec> fault_specs_of(const TrialConfig& config);

}  // namespace starling::sim
