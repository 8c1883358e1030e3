#include "admin/change/change_status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/node_files.hpp"
#include "health/judge/can_stop.hpp"
#include "health/observe/machines.hpp"
#include "membership/node_names.hpp"

namespace starling::admin {

namespace {

/// Of a change that gets on, no operator needs to be told what it waits for.
constexpr Duration stalled_after = 10s;

port::ChangeStatus::Newcomer newcomer_of(const health::Roster& roster, const RingChanges& changes, NodeId node,
                                         const ring::Ring& ring, const wire::ChangeReport& own) {
  const auto* told = node == roster.self ? &own : changes.conductor().report_of(node, ring.epoch());
  if (!told) return {.node = node, .silent = true};
  return {.node = node,
          .arriving = told->arriving,
          .arrived = told->arrived,
          .rows = told->rows,
          .bytes = told->bytes,
          .waits_for = told->waits_for};
}

port::ChangeStatus change_of(const health::Roster& roster, const RingChanges& changes, const ring::Ring& ring,
                             Instant now) {
  port::ChangeStatus change{.stage = ring.stage(), .since = now - changes.conductor().since()};
  std::map<NodeId, std::uint32_t> newcomers;
  const auto& moving = ring.moving_partitions();
  change.moving = static_cast<std::uint32_t>(moving.size());
  for (const PartitionId partition : moving)
    for (const NodeId node : ring.fetchers(partition)) ++newcomers[node];
  const auto own = changes.own_report(roster.view(now));
  for (const auto& [node, partitions] : newcomers) {
    auto& newcomer = change.newcomers.emplace_back(newcomer_of(roster, changes, node, ring, own));
    if (ring.stage() == ring::Stage::read_new) newcomer.arrived = partitions;
    if (newcomer.silent) newcomer.arriving = partitions;
  }
  for (const ring::Member& member : ring.members()) {
    if (member.standing == ring::Standing::joining) change.joining.push_back(member.id);
    if (member.standing == ring::Standing::leaving) change.leaving.push_back(member.id);
  }
  return change;
}

/// What to do about members that cannot be reached.
std::string advice_on(const health::Roster& roster, const auto& nodes) {
  std::vector<NodeId> gone;
  std::ranges::copy_if(nodes, std::back_inserter(gone),
                       [&](NodeId node) { return !roster.membership.reachable(node); });
  if (gone.empty()) return "wait; if it takes long, check the logs of these nodes";
  return fmt::format(
      "for {}, {}, or undo the change with 'kvcli cluster abort' as long as reads go to the old owners. A lost node "
      "can be removed only after that",
      names_of(roster.membership, gone), start_advice(roster, gone));
}

/// Of those that the next ring waits for.
std::set<NodeId> awaited_and_gone(const health::Roster& roster, const RingChanges& changes) {
  std::set<NodeId> gone;
  std::ranges::copy_if(changes.conductor().awaited(), std::inserter(gone, gone.end()), [&](NodeId node) {
    return !roster.membership.reachable(node) || roster.membership.suspected(node);
  });
  return gone;
}

/// A new replica cannot fetch from one that is recovering, and that one waits for every member that is not removed.
std::optional<port::Problem> blocked_by_recovery(const health::Roster& roster, Instant now) {
  const ring::Ring& ring = roster.ring();
  std::set<NodeId> down;
  const health::Impairments impairments = roster.impairments(now);
  for (const auto& [recovering, partitions] : impairments.recovering)
    for (const PartitionId partition : ring.moving_partitions())
      for (const NodeId node : ring.preference_list(partition))
        if (partitions.contains(partition) && !roster.membership.reachable(node) && !ring.find(node)->is_given_up())
          down.insert(node);
  if (down.empty() || ring.stage() != ring::Stage::read_old) return std::nullopt;
  return port::Problem{
      fmt::format("the change of the ring waits for a recovery, which needs {}", names_of(roster.membership, down)),
      start_advice(roster, down) +
          ". If it is lost for good, run 'kvcli cluster abort', and then remove it with "
          "--skip-checks, which loses the writes that only these nodes had"};
}

/// Names the reachable members without which the next change would cost a partition its quorum.
std::optional<port::Problem> blocked_by_impaired(const health::Roster& roster, const RingChanges& changes,
                                                 Instant now) {
  const health::Impairments impairments = roster.impairments(now);
  std::set<NodeId> nodes = impairments.members();
  std::erase_if(nodes, [&](NodeId node) {
    return impairments.down.contains(node) || !changes.conductor().awaited().contains(node);
  });
  if (nodes.empty() || !roster.ring().settled()) return std::nullopt;
  return port::Problem{
      "the next change of the ring cannot begin while " + describe_impaired(roster, impairments, nodes),
      "keys would lose their quorum, so it has to wait"};
}

void add_stall(const health::Roster& roster, const RingChanges& changes, Instant now, port::StatusReply& status) {
  const auto gone = awaited_and_gone(roster, changes);
  if (!status.change) {
    if (auto blocked = blocked_by_impaired(roster, changes, now)) status.problems.push_back(*std::move(blocked));
    if (!gone.empty())
      status.problems.push_back(
          {fmt::format("the next change of the ring cannot begin: it waits for {}", names_of(roster.membership, gone)),
           start_advice(roster, gone) +
               "; if it is lost for good, 'kvcli cluster remove' it, and the change can begin"});
    return;
  }
  if (now < changes.conductor().since() + stalled_after) return;
  if (auto blocked = blocked_by_recovery(roster, now)) status.problems.insert(status.problems.begin(), *blocked);
  std::set<NodeId> sources;
  for (const auto& newcomer : status.change->newcomers)
    sources.insert(newcomer.waits_for.begin(), newcomer.waits_for.end());
  if (!sources.empty())
    status.problems.push_back(
        {fmt::format("the change of the ring needs what only {} has", names_of(roster.membership, sources)),
         advice_on(roster, sources)});
  if (!gone.empty())
    status.problems.push_back({fmt::format("the change of the ring waits for {}", names_of(roster.membership, gone)),
                               advice_on(roster, gone)});
}

void add_estranged(const health::Roster& roster, port::StatusReply& status) {
  if (const auto& estranged = roster.book.estranged(); !estranged.empty())
    status.problems.push_back(
        {fmt::format("{} uses a ring from a separate forced removal", names_of(roster.membership, estranged)),
         with_node_files("the two clusters cannot merge: delete the files of the nodes on one side, and let them "
                         "join the other")});
}

}  // namespace

std::string why_not_begun(const health::Roster& roster, const RingChanges& changes, Instant now) {
  for (const auto& blocked : {blocked_by_recovery(roster, now), blocked_by_impaired(roster, changes, now)})
    if (blocked) return blocked->what + ": " + blocked->advice;
  const auto gone = awaited_and_gone(roster, changes);
  if (const auto& awaited = changes.conductor().awaited(); gone.empty() && !awaited.empty() && roster.ring().settled())
    return "the change begins once the members have deleted the partitions that they handed over earlier";
  if (!gone.empty() && roster.ring().stage() == ring::Stage::read_old)
    return fmt::format("another change is under way, and waits for {}: {}", names_of(roster.membership, gone),
                       advice_on(roster, gone));
  if (gone.empty() || !roster.ring().settled())
    return "the ring cannot be changed just now; 'kvcli cluster status' shows what is under way. Retry when that is "
           "over, or use --wait";
  return fmt::format(
      "this change of the ring must wait until {} can be reached again: {}, or if it is lost for good, 'kvcli "
      "cluster remove' it first",
      names_of(roster.membership, gone), start_advice(roster, gone));
}

void add_change(const health::Roster& roster, const RingChanges& changes, Instant now, port::StatusReply& status) {
  const ring::Ring& ring = roster.ring();
  if (!ring.settled()) status.change = change_of(roster, changes, ring, now);
  for (const auto& ask : roster.joiners.waiting(ring, now)) {
    if (topology::may_join(ask, ring))
      status.waiting.push_back({ask.node, ask.name, ask.peer});
    else
      status.problems.push_back({topology::too_old_to_join(ask.name), "install this node's release there, or stop it"});
  }
  add_stall(roster, changes, now, status);
  add_estranged(roster, status);
}

}  // namespace starling::admin
