#pragma once

#include <map>
#include <set>
#include <string>

#include "port/peers.hpp"

namespace starling::health {

/// Everything that keeps members from being full replicas.
struct Impairments {
  std::set<NodeId> down{};
  std::map<NodeId, std::set<PartitionId>> recovering{};
  /// Members that may serve reads, but cannot be relied on for writes, each with a reason such as "is stopping".
  std::map<NodeId, std::string> limited{};
  std::set<NodeId> unknown{};  ///< the limited ones that have not reported, and may be healthy

  /// Returns whether the node is reachable, and has all that it has acknowledged of the partition.
  bool is_complete(NodeId node, PartitionId partition) const;
  std::set<NodeId> members() const;
};

std::set<NodeId> unreachable_members(const ring::Ring& ring, const port::Peers& peers);

}  // namespace starling::health
