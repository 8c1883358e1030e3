#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway {

/// Deletes a range page by page, each item with the context that was read, so concurrent writes survive. Finishes with
/// a cursor once half of the timeout is used, or if the next page cannot be read. If a delete fails, the error is
/// `in_doubt` unless nothing can have been deleted.
void delete_range(Task& task, op::DeleteRange range);

}  // namespace starling::gateway
