#include "health/report/repair_report.hpp"

#include <algorithm>
#include <map>

namespace starling::health {

namespace {

using port::RepairStatusReply;

std::vector<RepairStatusReply::Peer> peers_of(const Roster& roster, const handoff::Handoff& handoff, Instant now) {
  std::vector<RepairStatusReply::Peer> peers;
  const auto members = roster.membership.members();
  for (const NodeId node : roster.ring().neighbours_of(roster.self)) {
    RepairStatusReply::Peer& peer = peers.emplace_back();
    peer.node = node;
    peer.reachable = roster.membership.reachable(node);
    const auto known = std::ranges::find(members, node, &wire::MemberUpdate::node);
    if (known != members.end()) peer.name = known->name;
    if (const auto owed = handoff.owed().find(node); owed != handoff.owed().end()) peer.hints_owed = owed->second;
    if (const auto since = handoff.owed_since().find(node); since != handoff.owed_since().end())
      peer.owed_for = now - since->second;
  }
  return peers;
}

}  // namespace

RepairStatusReply report_repair(const Roster& roster, const repair::Status& known, const handoff::Handoff& handoff,
                                Duration interval, Instant started, Instant now) {
  RepairStatusReply status{.interval = interval,
                           .kept_for = now - started,
                           .rows_pulled = known.rows_pulled,
                           .bytes_pulled = known.bytes_pulled,
                           .bytes_sent = known.bytes_pushed,
                           .peers = peers_of(roster, handoff, now),
                           .partitions = {}};
  std::map<PartitionId, RepairStatusReply::Partition> partitions;
  for (const auto& pair : known.pairs)
    partitions[pair.partition].copies.push_back(
        {.peer = pair.peer,
         .verified = pair.verified ? std::optional(now - *pair.verified) : std::nullopt,
         .differs = pair.differs,
         .bytes_fetched = pair.bytes_fetched,
         .bytes_sent = pair.bytes_sent});
  for (const auto& waiting : known.waiting) {
    partitions[waiting.partition].tombstones = waiting.rows;
    partitions[waiting.partition].waits_for = waiting.for_whom;
  }
  for (auto& [id, partition] : partitions) {
    partition.partition = id;
    status.partitions.push_back(std::move(partition));
  }
  return status;
}

}  // namespace starling::health
