#include "admin/plan/placement.hpp"

#include <algorithm>
#include <utility>

#include "admin/plan/join_memory.hpp"
#include "admin/plan/machine_changes.hpp"
#include "admin/plan/takeover.hpp"
#include "membership/node_names.hpp"

namespace starling::admin {

namespace {

enum class Joins : std::uint8_t { automatic, all };

topology::Intent join_of_waiting(const health::Roster& roster, Joins joins, Instant now) {
  topology::Intent intent;
  std::set<NodeId> successors;
  for (const Takeover& takeover : takeovers(roster, now)) successors.insert(takeover.successor.node);
  const auto starting = starting_machines(roster, now);
  for (const auto& ask : roster.waiting(now))
    if ((ask.at_once || joins == Joins::all) && topology::may_join(ask, roster.ring()) &&
        !successors.contains(ask.node) && !starting.contains(ask.machine))
      intent.come.push_back(member_of(ask));
  if (!intent.come.empty()) intent.relabelled = new_machines(roster);
  return intent;
}

}  // namespace

ring::Member as_configured(const health::Roster& roster, ring::Member member) {
  const auto& gossip = roster.membership;
  const wire::MemberUpdate* heard = member.id == roster.self ? &gossip.self() : gossip.find(member.id);
  if (heard == nullptr || heard->generation == Generation{}) return member;
  member.zone = heard->zone;
  member.weight = heard->weight;
  // Older releases and the saved list of members omit the machine.
  if (!heard->machine.empty()) member.machine = heard->machine;
  return member;
}

std::vector<ring::Member> changed_labels(const health::Roster& roster) {
  std::vector<ring::Member> changed;
  for (const ring::Member& member : roster.ring().members()) {
    ring::Member configured = as_configured(roster, member);
    if (!roster.ring().policy().allows(ring::Feature::machines)) configured.machine.clear();
    if (configured != member) changed.push_back(std::move(configured));
  }
  return changed;
}

std::vector<ring::Member> new_machines(const health::Roster& roster) {
  std::vector<ring::Member> members;
  for (const ring::Member& configured : changed_labels(roster)) {
    const ring::Member& recorded = *roster.ring().find(configured.id);
    if (recorded.machine.empty() && !configured.machine.empty())
      members.emplace_back(recorded).machine = configured.machine;
  }
  return members;
}

topology::NameOf node_namer(const health::Roster& roster, Instant now) {
  return [&roster, waiting = roster.waiting(now)](NodeId node) {
    const auto ask = std::ranges::find(waiting, node, &wire::JoinAsk::node);
    return ask == waiting.end() || ask->name.empty() ? short_name_of(roster.membership, node) : ask->name;
  };
}

std::vector<topology::HeldJoin> held_joins(const health::Roster& roster, const topology::Intent& intent, Instant now) {
  if (intent.come.empty()) return {};
  auto members = topology::members_after(roster.ring(), intent);
  if (!members) return {};
  auto held = topology::held_joins(roster.ring(), *std::move(members), node_namer(roster, now));
  if (!intent.swap)
    for (auto& join : joins_without_memory(roster, intent, now)) held.push_back(std::move(join));
  return held;
}

std::vector<topology::HeldJoin> held_joins(const health::Roster& roster, Instant now) {
  const auto automatic = join_of_waiting(roster, Joins::automatic, now);
  auto held = held_joins(roster, automatic, now);
  for (auto& join : held_joins(roster, join_of_waiting(roster, Joins::all, now), now))
    if (std::ranges::count(automatic.come, join.node, &ring::Member::id) == 0) held.push_back(std::move(join));
  for (const Takeover& takeover : takeovers(roster, now))
    if (takeover.obstacle) held.push_back({takeover.successor.node, *takeover.obstacle});
  return held;
}

topology::Intent automatic_join(const health::Roster& roster, Instant now) {
  for (const Takeover& takeover : takeovers(roster, now))
    if (!takeover.obstacle)
      return {.come = {member_of(takeover.successor)}, .go = {takeover.predecessor}, .swap = true};
  auto intent = join_of_waiting(roster, Joins::automatic, now);
  for (const auto& held : held_joins(roster, intent, now))
    std::erase_if(intent.come, [&](const ring::Member& joiner) { return joiner.id == held.node; });
  if (intent.come.empty()) return {};
  return intent;
}

ring::Member member_of(const wire::JoinAsk& ask) {
  return {.id = ask.node,
          .zone = ask.zone,
          .weight = ask.weight,
          .standing = ring::Standing::joining,
          .machine = ask.machine};
}

}  // namespace starling::admin
