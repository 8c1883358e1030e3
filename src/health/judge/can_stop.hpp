#pragma once

#include <set>
#include <string>

#include "health/judge/quorums.hpp"
#include "health/observe/roster.hpp"
#include "port/client.hpp"

/// The two answers that a rolling restart goes by: whether a node may stop, and whether it is back.
namespace starling::health {

/// Judges a stop by the reports of a survey that has just ended. Returns a CanStopReply, or a Failure for a wrong name.
/// `is_ring_changing`: partitions move now, or will without a further order.
port::ClientReply judge_stop(const Roster& roster, const port::CanStopRequest& request, bool is_ring_changing,
                             Instant now);

/// Returns why this node fails its readiness probe, or an empty string. One other member that is down is no reason,
/// or all nodes would fail together.
std::string why_unready(const Roster& roster, const port::View& view);

/// Returns "node 'n2' is recovering and node 'n3' is unreachable". A node that is not impaired is a pending replica.
std::string describe_impaired(const Roster& roster, const Impairments& impairments, const std::set<NodeId>& nodes);

}  // namespace starling::health
