#include "topology/intent.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "ring/change.hpp"
#include "ring/next_assignment.hpp"
#include "ring/slices.hpp"

namespace starling::topology {

namespace {

/// More than any series of changes takes: one for each place of a list, and some for members that leave together.
constexpr std::uint32_t changes_max = 64;

/// A member that has missed a ring hears of a change first when that has come further.
ring::Ring finished(const ring::Ring& changing) {
  switch (changing.stage()) {
    case ring::Stage::settled: break;
    case ring::Stage::read_old: return ring::settle(ring::read_from_new(changing));
    case ring::Stage::read_new: return ring::settle(changing);
  }
  return changing;
}

ring::Member with_labels(ring::Member member, const ring::Member& labels) {
  member.zone = labels.zone;
  member.weight = labels.weight;
  member.machine = labels.machine;
  return member;
}

/// Returns whether a replacement can take over exactly the old node's partitions without any having two replicas on its
/// machine.
bool can_swap(const std::vector<ring::Member>& members, NodeId gone, NodeId come) {
  const ring::Member& replacement = *std::ranges::find(members, come, &ring::Member::id);
  const auto beside = [&](const ring::Member& other) { return other.id != come && share_machine(other, replacement); };
  return beside(*std::ranges::find(members, gone, &ring::Member::id)) || std::ranges::none_of(members, beside);
}

/// Numbers the slices, unless that would regroup the present members without an order.
void assign_slices(const ring::Ring& ring, const Intent& intent, std::vector<ring::Member>& members) {
  if (!ring.policy().allows(ring::Feature::slices) || (ring::is_ungrouped(members) && !intent.regroup)) return;
  if (intent.swap)
    std::ranges::find(members, intent.come.front().id, &ring::Member::id)->slice = ring.find(intent.go.front())->slice;
  ring::number_slices(members, ring.parts().present);
}

std::set<NodeId> deferred_receivers(const ring::Ring& last, const std::set<NodeId>& away) {
  if (std::ranges::none_of(away, [&](NodeId node) { return last.find(node) != nullptr; })) return {};
  const ring::Ring goal = series_from(last, {}).back();
  std::set<NodeId> receivers;
  for (const NodeId node : away)
    for (const PartitionId partition : goal.partitions_of(node))
      if (!last.owns(node, partition)) receivers.insert(node);
  return receivers;
}

}  // namespace

Result<std::vector<ring::Member>> members_after(const ring::Ring& ring, const Intent& intent) {
  std::vector<ring::Member> members(ring.members().begin(), ring.members().end());
  for (const ring::Member& labels : intent.relabelled)
    if (const auto member = std::ranges::find(members, labels.id, &ring::Member::id); member != members.end())
      *member = with_labels(*member, labels);
  for (const ring::Member& newcomer : intent.come) {
    if (ring.find(newcomer.id)) return fail(ErrorCode::invalid, "that node is a member already");
    members.push_back(newcomer);
    members.back().standing = ring::Standing::joining;
  }
  for (const NodeId leaver : intent.go) {
    const auto member = std::ranges::find(members, leaver, &ring::Member::id);
    if (member == members.end()) return fail(ErrorCode::invalid, "that node is not a member");
    member->standing = ring::Standing::leaving;
    member->is_awaited = intent.awaits_leavers && !planted(Bug::leaver_not_awaited);
  }
  const auto stays = [](const ring::Member& member) { return member.standing != ring::Standing::leaving; };
  if (std::ranges::none_of(members, stays))
    return fail(ErrorCode::invalid, "that would leave no member: the last one must keep the data");
  if (!ring.policy().allows(ring::Feature::machines))
    for (ring::Member& member : members) member.machine.clear();
  assign_slices(ring, intent, members);
  return members;
}

std::string too_old_to_join(std::string_view name) {
  return fmt::format(
      "node '{}' cannot join: it runs an older release, and this cluster's upgrade is finished. Upgrade that node",
      name);
}

std::set<NodeId> away(const port::View& view) {
  std::set<NodeId> away;
  for (const ring::Member& member : view.ring.members())
    if (!view.peers.reachable(member.id) || view.peers.suspected(member.id)) away.insert(member.id);
  return away;
}

Result<ring::Ring> begin(const ring::Ring& settled, const Intent& intent, const std::set<NodeId>& away) {
  if (!intent.older.empty() && settled.policy().allows(ring::Feature::policy))
    return fail(ErrorCode::invalid, too_old_to_join(intent.older));
  auto members = members_after(settled, intent);
  if (!members) return std::unexpected(std::move(members.error()));
  auto next = intent.swap && !settled.partitions_of(intent.go.front()).empty() &&
                      can_swap(*members, intent.go.front(), intent.come.front().id)
                  ? ring::replace_member(settled, intent.go.front(), intent.come.front().id)
                  : ring::next_assignment(settled, *members, away, intent.replicas);
  if (!next) return std::unexpected(std::move(next.error()));
  return ring::begin_change(settled, *std::move(members), *next, intent.replicas);
}

std::optional<ring::Ring> rebalance(const ring::Ring& settled, const std::set<NodeId>& away) {
  const std::vector<ring::Member> members(settled.members().begin(), settled.members().end());
  const auto next = ring::next_assignment(settled, members, away);
  if (!next || *next == settled.parts().present) return std::nullopt;
  auto begun = ring::begin_change(settled, members, *next);
  return begun ? std::optional(*std::move(begun)) : std::nullopt;
}

bool fulfils(const ring::Ring& ring, const Intent& intent) {
  const auto has_come = [&](const ring::Member& member) { return ring.find(member.id) != nullptr; };
  const auto has_gone = [&](NodeId node) {
    const ring::Member* member = ring.find(node);
    return member == nullptr || member->standing == ring::Standing::leaving;
  };
  const auto is_recorded = [&](const ring::Member& labels) {
    const ring::Member* member = ring.find(labels.id);
    return member == nullptr || *member == with_labels(*member, labels);
  };
  if (intent.regroup && ring::is_ungrouped(ring.members())) return false;
  if (intent.replicas != 0) return ring.replicas() == intent.replicas;
  if (intent.come.empty() && intent.go.empty()) return std::ranges::all_of(intent.relabelled, is_recorded);
  return std::ranges::all_of(intent.come, has_come) && std::ranges::all_of(intent.go, has_gone);
}

std::vector<ring::Ring> series_from(const ring::Ring& ring, const std::set<NodeId>& away) {
  std::vector series{finished(ring)};
  while (series.size() <= changes_max) {
    const auto next = rebalance(series.back(), away);
    if (!next) break;
    series.push_back(finished(*next));
  }
  return series;
}

Forecast forecast(const ring::Ring& settled, ring::Ring begun, const std::set<NodeId>& away) {
  std::vector<ring::Member> members(begun.members().begin(), begun.members().end());
  // Some may have gone already in a ring that comes later.
  for (const ring::Member& member : settled.members())
    if (!begun.find(member.id)) {
      members.push_back(member);
      members.back().standing = ring::Standing::leaving;
    }
  const auto series = series_from(begun, away);
  return {.begun = begun,
          .last = series.back(),
          .further_changes = static_cast<std::uint32_t>(series.size() - 1),
          .moves_least = ring::moves_least(settled, members, begun.replicas()),
          .deferred = deferred_receivers(series.back(), away)};
}

}  // namespace starling::topology
