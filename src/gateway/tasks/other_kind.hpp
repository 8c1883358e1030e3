#pragma once

#include <concepts>

#include "format/redis_buckets.hpp"
#include "gateway/tasks/task.hpp"

/// Plain and atomic keys of one name are separate, so a request can be aimed at the wrong kind. One that finds nothing
/// then looks up the other kind, unless finding nothing is ordinary traffic. Call::other_kind has the result.
namespace starling::gateway {

/// Returns whether the action looks up the other kind if it finds nothing. Reads often miss, and a delete with a
/// context cannot know that it has. Both are checked only in the buckets of the Redis port, where plain keys are not
/// expected.
template <class Op>
bool checks_other_kind(const Gateway& gateway, const Op& action, const Options& options) {
  if (!options.reports_other_kind || !gateway.access.has_atomic_keys()) return false;
  if constexpr (requires { action.key; })
    if (ring::is_item(action.key.kind)) return false;
  if constexpr (std::same_as<Op, op::Get>) return options.other_kind || format::is_redis_bucket(action.key.bucket());
  if constexpr (std::same_as<Op, op::Put>)
    return action.tombstone && (!action.context || format::is_redis_bucket(action.key.bucket()));
  if constexpr (std::same_as<Op, op::Scan>)
    return !action.atomic && !action.items && !options.all_pages && action.cursor.empty() &&
           format::is_redis_bucket(action.bucket);
  if constexpr (std::same_as<Op, op::Atomic>)
    return options.other_kind || action.operation.kind == wire::AtomicOperation::Kind::remove;
  return true;
}

/// Sends a client's request. If `checks` is set and it finds nothing, looks up the other kind before it continues.
/// A failed lookup does not fail the request.
void send_checking(Task& task, port::ClientRequest&& request, bool checks, Then<port::ClientReply&&> then);

}  // namespace starling::gateway
