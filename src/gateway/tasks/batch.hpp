#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway {

/// Runs the items of a batch, and emits the outcome of each. Items that read run a few at a time.
/// With an idempotency key, each item is an IdempotentWrite of its own.
void run_batch(Task& task, op::Batch batch, const std::optional<IdempotencyKey>& key = {});

}  // namespace starling::gateway
