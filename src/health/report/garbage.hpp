#pragma once

#include "port/client.hpp"
#include "port/peers.hpp"

namespace starling::health {

/// Sums the garbage in the members' usage, says what each kind waits for, and warns of excluded members.
void add_garbage(const port::View& view, port::StatusReply& status);

}  // namespace starling::health
