#pragma once

#include "health/observe/roster.hpp"
#include "port/client.hpp"

namespace starling::health {

/// Adds the links, consumers and homes. Their faults are warnings, not problems: this cluster is healthy without the
/// others, so their outages must not stop a rolling restart here. Only a move of homes is a problem, while it lasts.
void add_sites(const Roster& roster, Instant now, port::StatusReply& status);

}  // namespace starling::health
