#pragma once

#include <map>
#include <set>
#include <string>

#include "base/quorum_level.hpp"
#include "port/peers.hpp"

/// The one count of each partition's usable replicas. The status, metrics, the log, the readiness probe and can-stop
/// all go by it.
namespace starling::node {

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

/// Some partitions, and the replicas that they lack.
struct Shortfall {
  std::uint32_t partitions{};
  std::set<NodeId> missing{};
};

struct Quorums {
  Shortfall lost;                      ///< their requests fail now
  std::uint32_t degraded{};            ///< the other partitions that lack a replica
  Shortfall unsafe;                    ///< they lack a quorum of full replicas, which are neither impaired nor pending
  std::uint32_t failures_tolerated{};  ///< by every partition
};

/// Returns the replicas that a level needs of a list.
std::size_t replicas_for(QuorumLevel level, std::size_t list);
/// Counts over both lists of a moving partition. A quorum is a majority, or `level` if that is more.
Quorums count_quorums(const ring::Ring& ring, const Impairments& impairments, QuorumLevel level = {});

}  // namespace starling::node
