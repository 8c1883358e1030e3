#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway {

/// Starts an operation that is authorised and admitted. Its result goes to the task.
void execute(Task& task, Operation&& operation);

}  // namespace starling::gateway
