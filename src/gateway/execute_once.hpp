#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway {

/// Like execute(), for a write that has an idempotency key (tasks/idempotent_write.hpp).
void execute_once(Task& task, Operation&& operation);

}  // namespace starling::gateway
