#pragma once

#include <map>
#include <set>
#include <string>

#include "base/quorum_level.hpp"
#include "health/observe/impairments.hpp"

/// The one count of each partition's usable replicas. The status, metrics, the log, the readiness probe and can-stop
/// all go by it.
namespace starling::health {

/// Some partitions, and the replicas that they lack.
struct Shortfall {
  std::uint32_t partitions{};
  std::set<NodeId> missing{};
};

struct Quorums {
  Shortfall lost;                      ///< their requests fail now
  std::uint32_t degraded{};            ///< the other partitions that lack a replica
  Shortfall unsafe;                    ///< they lack a quorum of full replicas, which are neither impaired nor pending
  std::uint32_t failures_tolerated{};  ///< of machines, by every partition; of nodes if all share one machine
};

/// Returns the replicas that a level needs of a list.
std::size_t replicas_for(QuorumLevel level, std::size_t list);
/// Counts over both lists of a moving partition. A quorum is a majority, or `level` if that is more.
Quorums count_quorums(const ring::Ring& ring, const Impairments& impairments, QuorumLevel level = {});

}  // namespace starling::health
