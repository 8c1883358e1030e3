#include "node/quorum_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "node/report/node_names.hpp"

namespace starling::node {

namespace {

bool has_majority(std::span<const NodeId> list, const port::Peers& peers) {
  const auto there = std::ranges::count_if(list, [&](NodeId node) { return peers.reachable(node); });
  return static_cast<std::size_t>(there) >= list.size() / 2 + 1;
}

}  // namespace

LostQuorums lost_quorums(const ring::Ring& ring, const port::Peers& peers) {
  LostQuorums lost;
  if (std::ranges::all_of(ring.members(), [&](const ring::Member& one) { return peers.reachable(one.id); }))
    return lost;
  std::set<NodeId> missing;
  for (std::uint32_t p = 0; p < ring.partitions(); ++p) {
    const PartitionId partition{static_cast<std::uint16_t>(p)};
    const auto [present, next] = ring.write_lists(partition);
    if (has_majority(ring.preference_list(partition), peers) && has_majority(present, peers) &&
        has_majority(next, peers))
      continue;
    ++lost.partitions;
    for (const NodeId node : ring.owners(partition))
      if (!peers.reachable(node)) missing.insert(node);
  }
  lost.missing.assign(missing.begin(), missing.end());
  return lost;
}

void QuorumWatch::poll(const ring::Ring& ring, const port::Peers& peers, const NameOf& name_of, port::Outbox& out) {
  const LostQuorums lost = lost_quorums(ring, peers);
  const bool lasts = std::exchange(was_lost_, lost.partitions > 0) && lost.partitions > 0;
  if (lasts && lost.partitions > told_) {
    told_ = lost.partitions;
    std::vector<std::string> missing;
    std::ranges::transform(lost.missing, std::back_inserter(missing), name_of);
    return out.notice(
        port::NoticeKind::quorum_lost, port::Severity::warning, {},
        fmt::format("reads and writes with a majority fail for {} of {} partitions: too few of their replicas can be "
                    "reached. Missing: {}. Start these nodes again, or repair the network",
                    lost.partitions, ring.partitions(), listed(std::move(missing))));
  }
  if (lost.partitions > 0 || told_ == 0) return;
  told_ = 0;
  out.notice(port::NoticeKind::quorum_restored, port::Severity::info, {},
             "a majority of the replicas of every partition can be reached again: reads and writes succeed");
}

}  // namespace starling::node
