#pragma once

#include <vector>

#include "health/observe/roster.hpp"
#include "port/link_status.hpp"

namespace starling::health {

/// Returns the state of each link and then of each consumer, from the members' recent reports.
std::vector<port::LinkStatus> judge_links(const Roster& roster, Instant now);
/// Returns whether the lag is too high for a link that works and is in step.
bool lags(const port::LinkStatus& link);

}  // namespace starling::health
