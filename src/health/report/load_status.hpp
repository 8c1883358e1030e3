#pragma once

#include "port/client.hpp"

namespace starling::health {

/// Adds the cluster's load, and the members that refuse requests, lag behind, or receive nothing in a transfer.
/// Reads `status.members`.
void add_load(const ring::Ring* ring, port::StatusReply& status);

}  // namespace starling::health
