#pragma once

#include <CLI/CLI.hpp>
#include <memory>

#include "kvsim/minimize.hpp"
#include "kvsim/plan.hpp"

namespace starling::kvsim {

/// Writes a failure to the file `plan.save`, as options for `kvsim --scenario`.
///
/// A seed alone stops failing when any change of the product reorders its events. The file therefore states the faults,
/// and asks for as many schedules as it took to see the failure several times. Prints that rate. Returns false if the
/// file cannot be written.
bool save_scenario(const Plan& plan, const Shortest& failure);

/// Returns the reader of such files. It takes the lines in any order, and refuses a file without a seed or faults.
std::shared_ptr<CLI::Config> scenario_format();

}  // namespace starling::kvsim
