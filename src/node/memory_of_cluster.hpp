#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/node_files.hpp"
#include "ring/ring.hpp"
#include "storage/boot_record.hpp"
#include "topology/cluster_record.hpp"
#include "wire/messages.hpp"

namespace starling::node {

/// There once this node was removed by force.
inline constexpr const char* fence_record_name = "fenced";

/// The remedy for a data directory that cannot be used.
inline const std::string start_over_advice = with_node_files(
    "To give this data up, run 'kvcli cluster remove NAME' for this node at another member, move the node's files "
    "aside, and start the node: it joins as a new member. Without other members, use 'kvcli restore' after that start");

/// What a data directory remembers of the cluster. Both are there or neither is.
struct MemoryOfCluster {
  std::optional<topology::ClusterRecord> cluster;
  std::optional<ring::Ring> ring;
  Bytes vote;  ///< on the next ring (topology::Acceptor); else empty
  Bytes incarnation;
  Bytes pending_founding;  ///< a proposal this node has voted for, else empty
  Bytes invitation;        ///< to a cluster that this node is in none of yet, else empty
  bool fenced{};           ///< this node was removed by force: it is never a member again with this directory
  std::string unreadable;  ///< what is wrong and what to do; the node must not start then
};

MemoryOfCluster recall(const storage::BootRecord& boot);

/// Where to look for the others: where the founders were, overruled by what the book of peers says.
std::vector<wire::MemberUpdate> known_members(const storage::BootRecord& boot, const topology::ClusterRecord& cluster);

}  // namespace starling::node
