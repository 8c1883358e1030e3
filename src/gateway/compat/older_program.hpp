#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway {

/// Runs a program of one unit in a cluster whose proposers cannot: reads the key, runs the program here, and writes if
/// the version is unchanged. Starts over if another write came first. Refuses the commands that 0.4.0 lacks.
void run_program_here(Task& task, op::Atomic atomic);

}  // namespace starling::gateway
