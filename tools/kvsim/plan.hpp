#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/mutants.hpp"
#include "sim/trial.hpp"

namespace starling::kvsim {

/// What was asked for.
struct Plan {
  std::uint64_t seed = 1;   ///< the first
  std::uint64_t seeds = 1;  ///< counting up
  std::uint64_t schedule = 0;   ///< the first
  std::uint64_t schedules = 1;  ///< of each seed, counting up
  std::size_t jobs = 1;
  std::optional<std::size_t> nodes;  ///< without it each seed draws
  std::size_t scale{};  ///< nodes of a measurement instead of a trial; 0: none
  sim::EngineKind engine = sim::EngineKind::log;
  const sim::Mutant* mutant{};                          ///< the bug that is planted, if any
  std::optional<std::set<std::size_t>> only;            ///< of the drawn faults; without it all of them
  std::optional<std::chrono::milliseconds> stop_after;  ///< of simulated time: then the cluster is healed
  std::optional<std::vector<sim::FaultSpec>> faults;    ///< in place of the drawn ones
  std::string save;                                     ///< the file for the scenario of the first failure
  sim::RingChanges ring_changes = sim::RingChanges::by_seed;
  bool backups{};
  bool data_model{};
  bool lost_state{};
  bool http{};
  bool maintenance{};
  bool pressure{};
  bool scaling{};
  bool machines{};
  bool feed{};
  bool aged{};
  bool erasure{};
  bool sites{};
  std::optional<bool> collections;  ///< without it each seed draws
  std::uint32_t replicas = 3;
  bool all_options{};  ///< each seed draws the options above
  bool minimize{};
  bool list_mutants{};
  bool json{};
  bool log{};
  std::optional<std::size_t> followed_key;

  sim::TrialConfig trial(std::uint64_t of_seed, std::uint64_t of_schedule) const;
  std::uint64_t runs() const { return seeds * schedules; }
  /// Returns the trial of a run. They are numbered from 0.
  sim::TrialConfig trial(std::uint64_t run) const { return trial(seed + run / schedules, schedule + run % schedules); }
};

/// The one command that runs this trial again.
std::string replay_command(const Plan& plan, const sim::TrialConfig& trial);

}  // namespace starling::kvsim
