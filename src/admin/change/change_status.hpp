#pragma once

#include "admin/change/ring_changes.hpp"
#include "health/observe/roster.hpp"

namespace starling::admin {

/// How far the change that is under way has come, who would like to join, and what a change that does not get
/// on waits for, in words for the operator.
void add_change(const health::Roster& roster, const RingChanges& changes, Instant now, port::StatusReply& status);
/// For an operator whose change was not begun in time.
std::string why_not_begun(const health::Roster& roster, const RingChanges& changes, Instant now);

}  // namespace starling::admin
