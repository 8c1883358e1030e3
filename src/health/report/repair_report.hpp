#pragma once

#include "handoff/handoff.hpp"
#include "health/observe/roster.hpp"
#include "repair/status.hpp"

namespace starling::health {

/// What the rooms know of how replicas heal, put together for people. There is a ring.
port::RepairStatusReply report_repair(const Roster& roster, const repair::Status& known,
                                      const handoff::Handoff& handoff, Duration interval, Instant started, Instant now);

}  // namespace starling::health
