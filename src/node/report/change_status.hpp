#pragma once

#include "node/cluster.hpp"

namespace starling::node {

/// How far the change that is under way has come, who would like to join, and what a change that does not get
/// on waits for, in words for the operator.
void add_change(const Cluster& cluster, Instant now, port::StatusReply& status);
/// For an operator whose change was not begun in time.
std::string why_not_begun(const Cluster& cluster, Instant now);

}  // namespace starling::node
