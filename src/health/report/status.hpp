#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "health/judge/quorums.hpp"
#include "port/client.hpp"
#include "port/peers.hpp"
#include "ring/ring.hpp"

namespace starling::health {

/// What a status is made from. `waiting`: why the node does not serve, empty when it does.
struct StatusSource {
  const ring::Ring* ring{};
  std::vector<port::MemberInfo> members;
  const port::Peers& peers;
  std::string waiting;
  bool disk_full{};
  std::map<NodeId, std::size_t> breaks{};  ///< members whose connection breaks again and again, and how often lately
  Impairments impairments{};               ///< `down` follows from `peers`
  std::set<NodeId> succeeded{};            ///< members from which an empty node waits to take over
};

/// Everybody in gossip or in the ring, sorted by id. A member of the ring that nobody has heard of
/// is shown as dead, without a name.
std::vector<port::MemberInfo> list_members(const std::vector<wire::MemberUpdate>& gossip, const ring::Ring* ring,
                                           NodeId self);

/// Is all well, and if not: what is wrong and what to do about it, in words for an operator.
port::StatusReply make_status(StatusSource source);

}  // namespace starling::health
