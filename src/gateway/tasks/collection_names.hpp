#pragma once

#include "gateway/tasks/task.hpp"

namespace starling::gateway {

/// Finds a page of the names of a bucket's collections in the name indexes, and keeps those of which a query finds an
/// item. Passes on the page, or the first failure.
void list_collections(Task& task, op::Scan scan, Then<port::ClientReply&&> then);

}  // namespace starling::gateway
