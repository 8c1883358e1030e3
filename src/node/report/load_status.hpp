#pragma once

#include "port/client.hpp"

namespace starling::node {

/// Adds the members that refuse requests, lag behind, or receive nothing in a transfer. Reads `status.members`.
void add_load(port::StatusReply& status);

}  // namespace starling::node
