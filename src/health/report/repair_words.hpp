#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "port/client.hpp"
#include "ring/ring.hpp"

namespace starling::health {

/// Returns how to bring back a node that is down.
using StartAdvice = std::function<std::string(NodeId)>;

/// What is wrong with healing, and what to do about it, in words for the operator: partitions that
/// have not been compared for longer than twice the interval, and tombstones that cannot go because
/// a replica that is not there has not seen them.
std::vector<port::Problem> repair_problems(const port::RepairStatusReply& status, const StartAdvice& advice);

/// Returns the members that are down, and that the recovery of these partitions waits for.
std::vector<std::string> awaited_replicas(const std::set<PartitionId>& partitions, const ring::Ring& ring,
                                          const std::vector<port::MemberInfo>& members);
/// So many partitions of the node are recovering.
port::Problem recovering_problem(std::size_t partitions, std::string_view node = "this node",
                                 const std::vector<std::string>& awaited = {});

}  // namespace starling::health
