#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway {

/// Runs the items of a batch, and emits the outcome of each. Items that read run a few at a time.
void run_batch(Task& task, op::Batch batch);

}  // namespace starling::gateway
