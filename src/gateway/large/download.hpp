#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway::large {

/// Reads a range of a large value, cut off at its end, and continues with the bytes. A streamed read emits them
/// instead, no faster than the client reads.
void download(Task& task, op::Read read, Then<Bytes&&> then);

}  // namespace starling::gateway::large
