#include "kvsim/plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace starling::kvsim {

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
  if (trial.collections) command += *trial.collections ? " --collections" : " --no-collections";
  if (trial.replicas != sim::TrialConfig{}.replicas) command += " --replicas " + std::to_string(trial.replicas);
  if (plan.mutant) command += fmt::format(" --mutant {}", plan.mutant->name);
  if (trial.only)
    command += trial.only->empty() ? " --only none" : fmt::format(" --only {}", fmt::join(*trial.only, ","));
  if (trial.stop_after) command += fmt::format(" --stop-after {}ms", *trial.stop_after / std::chrono::milliseconds(1));
  return command;
}

}  // namespace starling::kvsim
