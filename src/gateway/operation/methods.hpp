#pragma once

#include "base/ensure.hpp"
#include "protocol/table.hpp"
#include "ring/ring.hpp"
#include "wire/atomic_operation.hpp"

/// The gateway's view of the method table.
namespace starling::gateway {

using protocol::batch_items_max;
using protocol::Format;
using protocol::integer_max;
using protocol::Method;
using protocol::Option;
using protocol::Permission;
using protocol::Route;
using protocol::value_bytes_max;

// The table depends on no other module, so it repeats these limits of the core.
static_assert(protocol::ttl_ms_max == ring::ttl_ms_max && protocol::members_max == ring::members_max &&
              protocol::partition.max == ring::partitions_max - 1 &&
              protocol::atomic_value_bytes_max == wire::atomic_value_bytes_max &&
              protocol::queue_ms.max == wire::atomic_queue_ms_max);

/// Like protocol::method(), for a name that is chosen at run time. Not for names that clients send.
inline const Method& method_named(std::string_view name) {
  const Method* method = protocol::find_method(name);
  ensure(method != nullptr, "a method is missing from the table");
  return *method;
}

}  // namespace starling::gateway
