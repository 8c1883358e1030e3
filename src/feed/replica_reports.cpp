#include "feed/replica_reports.hpp"

#include <algorithm>
#include <ranges>

#include "base/planted.hpp"
#include "sites/replicas/survey.hpp"

namespace starling::feed {
namespace {

/// Each partition is searched at least this often, so that its replicas keep their cache of changes.
constexpr Duration report_life = 1min;

}  // namespace

ReplicaReports::Replica& ReplicaReports::replica_of(PartitionId partition, NodeId node) {
  std::vector<Replica>& replicas = partitions_[partition.value].replicas;
  const auto found = std::ranges::find(replicas, node, &Replica::id);
  return found != replicas.end() ? *found : replicas.emplace_back(node, &nodes_[node]);
}

void ReplicaReports::forget(NodeId node) {
  for (Partition& partition : partitions_)
    std::erase_if(partition.replicas, [node](const Replica& replica) { return replica.id == node; });
  nodes_.erase(node);
  suspect_all();
}

void ReplicaReports::suspect_all() {
  ++serial_;
  for (Partition& partition : partitions_) partition.serial = serial_;
}

void ReplicaReports::add(NodeId id, const Asked& asked, const wire::FindNamesReply& reply) {
  const wire::ChangedPartitions none;
  const auto& [as_of, epoch, partitions] = reply.changed ? *reply.changed : none;
  if (has_heard(id) && nodes_.at(id).known.boot != as_of.boot) forget(id);
  // The reply lists only the changes after `asked.known`, which must all be known here.
  if (asked.known.boot == as_of.boot && asked.known.count > known(id).count) return;
  Node& node = nodes_[id];
  if (std::exchange(node.write_stamp, reply.write_stamp) != reply.write_stamp && !reply.changed) suspect_all();
  node.known = {as_of.boot, std::max(node.known.count, as_of.count)};
  if (asked.at >= node.asked_at) node = {node.known, node.write_stamp, epoch, asked.at};
  for (const auto& [partition, count] : partitions) {
    if (partition.value >= partitions_.size()) continue;
    Replica& replica = replica_of(partition, id);
    if (count <= replica.changed) continue;
    replica.changed = count;
    replica.valid_until = {};
    partitions_[partition.value].serial = ++serial_;
  }
  for (const auto& [search, found] : std::views::zip(asked.searched, reply.partitions)) {
    Replica& replica = replica_of(search.first, id);
    // A later reply may have overtaken this one.
    if (!reply.changed || found.error || as_of.count < replica.changed) continue;
    replica.latest = found.seen;
    if (asked.at < replica.valid_until && replica.version == search.second) continue;
    replica.first = found.seen;
    replica.version = search.second;
    replica.valid_until = asked.at + report_life;
  }
}

bool ReplicaReports::is_unchanged(PartitionId partition, const WatchPosition& position, const port::View& view,
                                  Instant heard_since) const {
  const ring::Ring& ring = view.ring;
  const WatchPosition::History history{.lineage = ring.lineages().empty() ? LineageId() : ring.lineages().back(),
                                       .version = ring.version(partition)};
  if (position.first_pass || !position.reached.empty() || position.history != history ||
      position.missing_since.unix_ms != 0 || !position.unsettled.empty())
    return false;
  const auto list = ring.preference_list(partition);
  std::size_t missing = planted(Bug::feed_trusts_one_replica) ? 1 : sites::majority_of(list);
  bool holds_known = false;
  for (const Replica& replica : partitions_[partition.value].replicas) {
    const bool is_current = view.now < replica.valid_until && replica.version == history.version &&
                            replica.node->epoch == ring.epoch() && replica.node->asked_at >= heard_since;
    if (!is_current || !std::ranges::contains(list, replica.id) || !position.covered.covers(replica.first)) continue;
    holds_known = holds_known || replica.latest.covers(position.known);
    missing -= missing > 0 ? 1 : 0;
    if (missing == 0 && holds_known) return true;
  }
  return false;
}

}  // namespace starling::feed
