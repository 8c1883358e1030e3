#include "node/memory_of_cluster.hpp"

#include <fmt/format.h>

#include <map>

#include "node/peer_book.hpp"
#include "topology/acceptor.hpp"
#include "topology/incarnation.hpp"

namespace starling::node {

namespace {

std::string unreadable(const char* what, const std::string& why) {
  return fmt::format("the {} in the data directory cannot be read ({}). {}", what, why, start_over_advice);
}

}  // namespace

MemoryOfCluster recall(const storage::BootRecord& boot) {
  MemoryOfCluster memory;
  const BytesView cluster = boot.record(topology::cluster_record_name);
  const BytesView ring = boot.record(topology::ring_record_name);
  memory.vote = boot.record(topology::Acceptor::record_name);
  memory.incarnation = boot.record(topology::Incarnation::record_name);
  memory.pending_founding = boot.record(topology::proposal_record_name);
  memory.invitation = boot.record(topology::invitation_record_name);
  memory.fenced = !boot.record(fence_record_name).empty();
  if (ring.empty()) {
    // Without a ring the cluster was never decided, unless what is missing here has been damaged.
    if (!boot.lost.empty()) memory.unreadable = unreadable("ring", "it was not among the salvaged records");
    if (!boot.damage.empty() && !boot.fresh) memory.unreadable = unreadable("ring", boot.damage.front());
    return memory;
  }
  auto known_ring = ring::decode_ring(ring);
  auto known_cluster = topology::decode_cluster_record(cluster);
  if (!known_ring)
    memory.unreadable = unreadable("ring", known_ring.error().message);
  else if (!known_cluster)
    memory.unreadable = unreadable("record of the cluster", known_cluster.error().message);
  else if (known_cluster->cluster != known_ring->cluster())
    memory.unreadable = unreadable("ring", "it is of another cluster");
  if (!memory.unreadable.empty()) return memory;
  memory.ring = std::move(*known_ring);
  memory.cluster = std::move(*known_cluster);
  return memory;
}

std::vector<wire::MemberUpdate> known_members(const storage::BootRecord& boot, const topology::ClusterRecord& cluster) {
  std::map<NodeId, wire::MemberUpdate> known;
  for (const auto& contact : cluster.contacts) known[contact.node] = {.node = contact.node, .peer = contact.peer};
  for (auto& member : decode_book(boot.record(book_record_name))) known[member.node] = std::move(member);
  known.erase(boot.node);
  std::vector<wire::MemberUpdate> list;
  for (auto& [id, member] : known) list.push_back(std::move(member));
  return list;
}

}  // namespace starling::node
