#include "node/placement.hpp"

#include <algorithm>
#include <utility>

#include "node/cluster.hpp"
#include "node/report/node_names.hpp"
#include "node/safety/takeover.hpp"

namespace starling::node {

namespace {

enum class Joins : std::uint8_t { automatic, all };

topology::Intent join_of_waiting(const Cluster& cluster, Joins joins, Instant now) {
  topology::Intent intent;
  std::set<NodeId> successors;
  for (const Takeover& takeover : takeovers(cluster, now)) successors.insert(takeover.successor.node);
  for (const auto& ask : cluster.joiners.waiting(cluster.ring(), now))
    if ((ask.at_once || joins == Joins::all) && topology::may_join(ask, cluster.ring()) &&
        !successors.contains(ask.node))
      intent.come.push_back(member_of(ask));
  if (!intent.come.empty()) intent.relabelled = new_machines(cluster);
  return intent;
}

}  // namespace

ring::Member as_configured(const Cluster& cluster, ring::Member member) {
  const auto& gossip = cluster.membership;
  const wire::MemberUpdate* heard = member.id == cluster.boot.node ? &gossip.self() : gossip.find(member.id);
  if (heard == nullptr || heard->generation == Generation{}) return member;
  member.zone = heard->zone;
  member.weight = heard->weight;
  // Older releases and the saved list of members omit the machine.
  if (!heard->machine.empty()) member.machine = heard->machine;
  return member;
}

std::vector<ring::Member> changed_labels(const Cluster& cluster) {
  std::vector<ring::Member> changed;
  for (const ring::Member& member : cluster.ring().members()) {
    ring::Member configured = as_configured(cluster, member);
    if (!cluster.ring().policy().allows(ring::Feature::machines)) configured.machine.clear();
    if (configured != member) changed.push_back(std::move(configured));
  }
  return changed;
}

std::vector<ring::Member> new_machines(const Cluster& cluster) {
  std::vector<ring::Member> members;
  for (const ring::Member& configured : changed_labels(cluster)) {
    const ring::Member& recorded = *cluster.ring().find(configured.id);
    if (recorded.machine.empty() && !configured.machine.empty())
      members.emplace_back(recorded).machine = configured.machine;
  }
  return members;
}

topology::NameOf node_namer(const Cluster& cluster, Instant now) {
  return [&cluster, waiting = cluster.joiners.waiting(cluster.ring(), now)](NodeId node) {
    const auto ask = std::ranges::find(waiting, node, &wire::JoinAsk::node);
    return ask == waiting.end() || ask->name.empty() ? short_name_of(cluster.membership, node) : ask->name;
  };
}

std::vector<topology::HeldJoin> held_joins(const Cluster& cluster, const topology::Intent& intent, Instant now) {
  if (intent.come.empty()) return {};
  auto members = topology::members_after(cluster.ring(), intent);
  if (!members) return {};
  return topology::held_joins(cluster.ring(), *std::move(members), node_namer(cluster, now));
}

std::vector<topology::HeldJoin> held_joins(const Cluster& cluster, Instant now) {
  const auto automatic = join_of_waiting(cluster, Joins::automatic, now);
  auto held = held_joins(cluster, automatic, now);
  for (auto& join : held_joins(cluster, join_of_waiting(cluster, Joins::all, now), now))
    if (std::ranges::count(automatic.come, join.node, &ring::Member::id) == 0) held.push_back(std::move(join));
  for (const Takeover& takeover : takeovers(cluster, now))
    if (takeover.obstacle) held.push_back({takeover.successor.node, *takeover.obstacle});
  return held;
}

topology::Intent automatic_join(const Cluster& cluster, Instant now) {
  for (const Takeover& takeover : takeovers(cluster, now))
    if (!takeover.obstacle)
      return {.come = {member_of(takeover.successor)}, .go = {takeover.predecessor}, .swap = true};
  auto intent = join_of_waiting(cluster, Joins::automatic, now);
  for (const auto& held : held_joins(cluster, intent, now))
    std::erase_if(intent.come, [&](const ring::Member& joiner) { return joiner.id == held.node; });
  if (intent.come.empty()) return {};
  return intent;
}

}  // namespace starling::node
