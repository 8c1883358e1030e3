#pragma once

#include <vector>

#include "node/rooms.hpp"

namespace starling::node {

/// Returns every node in gossip or in the ring.
std::vector<port::MemberInfo> members_of(const Rooms& rooms);
/// Asks each module for its findings, and lists them in the order in which an operator should read them.
port::StatusReply collect_status(const Rooms& rooms, WallTime wall, Instant now);
port::RepairStatusReply collect_repair_status(const Cluster& cluster, Instant now);

}  // namespace starling::node
