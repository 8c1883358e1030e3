#include "kvsim/plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

namespace starling::kvsim {

namespace {

/// Two seeds in five have lost state on three nodes, and one has no option, or else is under pressure.
void draw_options(sim::TrialConfig& trial) {
  const std::uint64_t turn = trial.seed % 5;
  if (turn < 2) {
    trial.hosts = 3;
    trial.data_model = trial.lost_state = true;
  }
  trial.pressure = turn == 2 && Random(~trial.seed * 97).chance(1, 2);
  if (turn < 3) return;
  Random random(~trial.seed * 89);
  constexpr std::array engines{sim::EngineKind::log, sim::EngineKind::sqlite, sim::EngineKind::memory};
  constexpr std::array changes{sim::RingChanges::by_seed, sim::RingChanges::never, sim::RingChanges::always};
  if (random.chance(1, 3)) trial.engine = engines.at(random.below(engines.size()));
  trial.ring_changes = changes.at(random.below(changes.size()));
  trial.backups = random.chance(1, 3);
  trial.data_model = random.chance(1, 2);
  trial.lost_state = random.chance(1, 3);
  trial.maintenance = random.chance(1, 4);
  if (random.chance(1, 2)) trial.collections = random.chance(3, 4);
  if (random.chance(1, 6)) trial.replicas = static_cast<std::uint32_t>(4 + random.below(2));
  trial.machines = random.chance(1, 8);
}

}  // namespace

sim::TrialConfig Plan::trial(std::uint64_t of_seed, std::uint64_t of_schedule) const {
  sim::TrialConfig config{.seed = of_seed,
                          .hosts = nodes,
                          .engine = engine,
                          .ring_changes = ring_changes,
                          .backups = backups,
                          .data_model = data_model,
                          .lost_state = lost_state,
                          .maintenance = maintenance,
                          .pressure = pressure,
                          .scaling = scaling,
                          .collections = collections,
                          .replicas = replicas,
                          .machines = machines,
                          .http = http,
                          .feed = feed,
                          .aged = aged,
                          .erasure = erasure,
                          .sites = sites,
                          .only = only,
                          .stop_after = stop_after,
                          .keeps_log = log,
                          .followed_key = followed_key,
                          .schedule = of_schedule,
                          .faults = faults};
  if (all_options) draw_options(config);
  if (all_options) config.http = config.data_model && Random(~of_seed * 113).chance(1, 3);
  if (all_options) config.feed = config.data_model && Random(~of_seed * 157).chance(1, 3);
  if (all_options && !config.pressure) config.aged |= Random(~of_seed * 167).chance(1, 4);
  if (all_options && collections) {
    config.collections = collections;
    config.pressure = false;  // such a run has clients of its own
  }
  return config;
}

std::string replay_command(const Plan& plan, const sim::TrialConfig& trial) {
  std::string command = fmt::format("kvsim --seed {}", trial.seed);
  if (trial.hosts) command += fmt::format(" --nodes {}", *trial.hosts);
  if (trial.engine == sim::EngineKind::sqlite) command += " --engine sqlite";
  if (trial.engine == sim::EngineKind::memory) command += " --engine memory";
  if (trial.ring_changes == sim::RingChanges::never) command += " --ring-changes never";
  if (trial.ring_changes == sim::RingChanges::always) command += " --ring-changes always";
  if (trial.backups) command += " --backups";
  if (trial.data_model) command += " --data-model";
  if (trial.lost_state) command += " --lost-state";
  if (trial.maintenance) command += " --maintenance";
  if (trial.machines) command += " --machines";
  if (trial.sites) command += " --sites";
  if (trial.feed) command += " --feed";
  if (trial.aged) command += " --aged";
  if (trial.erasure) command += " --erasure";
  if (trial.http) command += " --http";
  if (trial.pressure) command += " --pressure";
  if (trial.scaling) command += " --scaling";
  if (trial.collections) command += *trial.collections ? " --collections" : " --no-collections";
  if (trial.replicas != sim::TrialConfig{}.replicas) command += " --replicas " + std::to_string(trial.replicas);
  if (plan.mutant) command += fmt::format(" --mutant {}", plan.mutant->name);
  if (trial.only)
    command += trial.only->empty() ? " --only none" : fmt::format(" --only {}", fmt::join(*trial.only, ","));
  if (trial.stop_after) command += fmt::format(" --stop-after {}ms", *trial.stop_after / std::chrono::milliseconds(1));
  if (trial.schedule != 0) command += fmt::format(" --schedule {}", trial.schedule);
  if (!trial.faults) return command;
  if (trial.faults->empty()) command += " --fault none";
  for (const sim::FaultSpec& fault : *trial.faults) command += fmt::format(" --fault '{}'", to_text(fault));
  return command;
}

}  // namespace starling::kvsim
