#pragma once

#include "gateway/tasks/task.hpp"

/// Changes a bucket between plain and atomic items. Items of the former kind would be hidden, so it must have none.
///
/// 1. A policy change closes the bucket: a node that knows of it acknowledges no further write of an item.
/// 2. Once every member knows, all replicas are searched. They have each write that will ever be acknowledged.
/// 3. A second policy change opens the bucket again, with the new kind only if the search found nothing.
namespace starling::gateway {

/// Runs a bucket change that names a kind of items.
void set_item_kind(Task& task, port::PolicyRequest request);

/// If the request writes an item, has it end in doubt if its bucket is closed or changed before the reply.
void guard_item_write(const Gateway& gateway, const port::ClientRequest& request, Then<port::ClientReply&&>& then);

}  // namespace starling::gateway
