#pragma once

#include "sim/trial.hpp"

namespace starling::sim {

/// Has an Orchestrator found a cluster, and changes its wanted members at random, also back and forth, while clients
/// work, nodes crash and links are cut. In a third of the seeds, surplus nodes are killed before they can hand over.
///
/// The ring must end with exactly the wanted members, with no help but the undoing of such a kill, when the cluster
/// asks for it. All rules for plain and atomic keys apply, and no loss is excused.
TrialResult run_scaling(const TrialConfig& config);

}  // namespace starling::sim
