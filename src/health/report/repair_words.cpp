#include "health/report/repair_words.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/words.hpp"
#include "membership/node_names.hpp"

namespace starling::health {

namespace {

using port::RepairStatusReply;

/// The copies at one peer that have not been verified in time.
struct Overdue {
  std::size_t partitions{};
  Duration oldest{};
  bool never{};  ///< since this node started
};

Overdue overdue_at(NodeId peer, const RepairStatusReply& status) {
  Overdue overdue;
  for (const auto& partition : status.partitions) {
    for (const auto& copy : partition.copies) {
      const Duration age = copy.verified.value_or(status.kept_for);
      if (copy.peer != peer || age <= 2 * status.interval) continue;
      ++overdue.partitions;
      overdue.oldest = std::max(overdue.oldest, age);
      overdue.never |= !copy.verified;
    }
  }
  return overdue;
}

std::uint64_t tombstones_for(NodeId peer, const RepairStatusReply& status) {
  std::uint64_t tombstones = 0;
  for (const auto& partition : status.partitions)
    if (std::ranges::find(partition.waits_for, peer) != partition.waits_for.end()) tombstones += partition.tombstones;
  return tombstones;
}

port::Problem problem_of(const Overdue& overdue, const RepairStatusReply::Peer& peer, const RepairStatusReply& status,
                         const StartAdvice& advice) {
  const std::string since = overdue.never
                                ? fmt::format("not verified since this node started {} ago", in_words(overdue.oldest))
                                : fmt::format("last verified {} ago", in_words(overdue.oldest));
  const std::string what = fmt::format("{} of {} partitions {}, because node '{}' ", overdue.partitions,
                                       status.partitions.size(), since, peer.name);
  if (!peer.reachable) return {what + "is down", advice(peer.node) + "; anti-entropy resumes when the node is back"};
  return {what + "keeps differing or does not answer",
          "see 'kvcli repair status --partitions', and the log of that node; 'kvcli repair now' tries again at once"};
}

}  // namespace

std::vector<port::Problem> repair_problems(const RepairStatusReply& status, const StartAdvice& advice) {
  std::vector<port::Problem> problems;
  for (const auto& peer : status.peers) {
    const Overdue overdue = overdue_at(peer.node, status);
    if (overdue.partitions > 0) problems.push_back(problem_of(overdue, peer, status, advice));
    const std::uint64_t tombstones = peer.reachable ? 0 : tombstones_for(peer.node, status);
    if (tombstones > 0)
      problems.push_back({fmt::format("{} deleted keys keep their tombstones, because node '{}' is down and has not "
                                      "seen that they were deleted",
                                      tombstones, peer.name),
                          advice(peer.node) + "; the tombstones are removed once the node has seen them. "
                                              "If it stays down, run 'kvcli reclaim'"});
  }
  return problems;
}

std::vector<std::string> awaited_replicas(const std::set<PartitionId>& partitions, const ring::Ring& ring,
                                          const std::vector<port::MemberInfo>& members) {
  std::vector<std::string> awaited;
  for (const port::MemberInfo& member : members) {
    const auto has_replica = [&](PartitionId partition) { return ring.owns(member.update.node, partition); };
    if (member.update.state != wire::MemberState::alive && std::ranges::any_of(partitions, has_replica))
      awaited.push_back(membership::title(member.update));
  }
  return awaited;
}

port::Problem recovering_problem(std::size_t partitions, std::string_view node,
                                 const std::vector<std::string>& awaited) {
  return {fmt::format("{} partitions of {} are recovering: they accept writes, but other replicas serve reads "
                      "until the missing data is fetched{}",
                      partitions, node, awaited.empty() ? "" : ". That waits for " + membership::listed(awaited)),
          "it needs all other replicas: keep them running. 'kvcli repair now' speeds this up. If one is lost for good, "
          "remove it, which loses the writes that only these two nodes had"};
}

}  // namespace starling::health
