#pragma once

#include "gateway/tasks/task.hpp"

/// Runs the methods of items on the registers of a bucket with atomic items. A context stands for a version, so a write
/// replaces only what its client has read, as with plain items. Where those would get a sibling, it is refused.
namespace starling::gateway {

/// Takes the key of a plain item.
inline bool is_atomic_item(const Gateway& gateway, const ring::Key& key) {
  return key.kind == ring::KeyKind::item && gateway.access.has_atomic_items(key.bucket());
}

/// Sends a get, put or touch of such an item as an atomic operation, and passes on a reply of the request's own kind.
/// Returns false, and takes nothing from its arguments, for any other request.
bool send_to_atomic_item(Task& task, port::ClientRequest& request, Then<port::ClientReply&&>& then);

/// Gives the values of listed atomic items the stored form of plain ones.
void wrap_atomic_items(port::ScanReply& page);

/// Runs a write with op::Put::if_version or a precondition.
void write_on_condition(Task& task, op::Put put);

}  // namespace starling::gateway
