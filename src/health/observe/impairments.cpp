#include "health/observe/impairments.hpp"

#include "base/planted.hpp"

namespace starling::health {

bool Impairments::is_complete(NodeId node, PartitionId partition) const {
  const auto lacking = planted(Bug::recovering_peer_counted) ? recovering.end() : recovering.find(node);
  return !down.contains(node) && (lacking == recovering.end() || !lacking->second.contains(partition));
}

std::set<NodeId> Impairments::members() const {
  std::set<NodeId> all = down;
  for (const auto& [node, partitions] : recovering) all.insert(node);
  for (const auto& [node, why] : limited) all.insert(node);
  return all;
}

std::set<NodeId> unreachable_members(const ring::Ring& ring, const port::Peers& peers) {
  std::set<NodeId> down;
  for (const ring::Member& member : ring.members())
    if (!peers.reachable(member.id)) down.insert(member.id);
  return down;
}

}  // namespace starling::health
