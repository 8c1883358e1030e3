#pragma once

#include "port/client.hpp"
#include "ring/ring.hpp"

namespace starling::health {

/// Sets the status's age, and warns of the limits that it approaches.
void add_age(const ring::Ring& ring, const port::Age& age, port::StatusReply& status);

}  // namespace starling::health
