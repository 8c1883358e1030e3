#include "ring/change.hpp"

#include <algorithm>
#include <utility>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/ensure.hpp"

namespace starling::ring {

namespace {

/// Returns the ring's parts under the next epoch.
RingParts child_of(const Ring& ring) {
  RingParts parts = ring.parts();
  ++parts.epoch.value;
  if (parts.ancestors.size() == ancestors_max) parts.ancestors.pop_back();
  parts.ancestors.insert(parts.ancestors.begin(), hash_of(ring));
  return parts;
}

RingParts successor(const Ring& ring) {
  RingParts parts = child_of(ring);
  for (const PartitionId partition : ring.moving_partitions()) parts.versions[partition.value] = parts.epoch;
  return parts;
}

Ring made(RingParts parts) {
  auto ring = Ring::make(std::move(parts));
  ensure(ring.has_value(), "what follows from a ring is a ring");
  return *std::move(ring);
}

bool in_some_list(const Assignment& lists, NodeId node) {
  return std::ranges::any_of(lists, [&](const auto& list) { return std::ranges::count(list, node) != 0; });
}

void settle(RingParts& parts) {
  parts.stage = Stage::settled;
  parts.next.clear();
  std::erase_if(parts.members, [&](const Member& member) {
    return member.standing == Standing::leaving && !in_some_list(parts.present, member.id);
  });
  if (parts.present.front().size() == std::min<std::size_t>(parts.replicas, parts.members.size()))
    parts.replicas_before = 0;
}

/// No member comes or goes without a word: those that are new are joining, and no others are.
Result<> check_named(const Ring& settled, const std::vector<Member>& members) {
  for (const Member& member : members)
    if ((settled.find(member.id) == nullptr) != (member.standing == Standing::joining))
      return fail(ErrorCode::invalid,
                  fmt::format("node {} must be marked as joining exactly when it is new", to_string(member.id)));
  for (const Member& member : settled.members())
    if (std::ranges::find(members, member.id, &Member::id) == members.end())
      return fail(ErrorCode::invalid, fmt::format("node {} is a member: let it leave instead", to_string(member.id)));
  return {};
}

/// With whom a change began that led here at once, because nothing moves.
std::vector<Member> named_before(const Ring& ring, const Ring& next) {
  std::vector<Member> members(next.members().begin(), next.members().end());
  for (Member& member : members)
    if (ring.find(member.id) == nullptr) member.standing = Standing::joining;
  for (const Member& member : ring.members()) {
    if (next.find(member.id) != nullptr) continue;
    members.push_back(member);
    members.back().standing = Standing::leaving;
  }
  return members;
}

void activate_joining(std::vector<Member>& members) {
  for (Member& member : members)
    if (member.standing == Standing::joining) member.standing = Standing::active;
}

/// The upgrade stays finished, and a secret stays the same and only advances.
bool may_replace(const Policy& policy, const Policy& next) {
  return next.allows(Feature::policy) && next.upgrade >= policy.upgrade &&
         (!policy.secret || next.secret == policy.secret) && next.secret_stage >= policy.secret_stage;
}

}  // namespace

Result<Ring> begin_change(const Ring& settled, std::vector<Member> members, const Assignment& next,
                          std::uint32_t replicas) {
  ensure(settled.settled(), "one change at a time");
  if (auto fine = check_named(settled, members); !fine) return std::unexpected(fine.error());
  RingParts parts = successor(settled);
  if (replicas != 0 && replicas != parts.replicas) {
    if (!parts.policy.allows(Feature::replica_count_changes))
      return std::unexpected(refusal_of(Feature::replica_count_changes));
    parts.replicas_before = std::exchange(parts.replicas, replicas);
  }
  parts.stage = Stage::read_old;
  parts.members = std::move(members);
  for (Member& member : parts.members)
    if (const Member* known = settled.find(member.id)) {
      member.incarnation = known->incarnation;
      member.fenced_at = known->fenced_at;
      member.stale_before = known->stale_before;
    }
  parts.next = next;
  auto changing = Ring::make(parts);
  if (!changing) return changing;
  const auto& moving = changing->moving_partitions();
  for (const PartitionId partition : moving) parts.versions[partition.value] = parts.epoch;
  parts.has_moved |= changing->moving({0});
  if (moving.empty()) {
    parts.present = next;
    activate_joining(parts.members);
    settle(parts);
  }
  return Ring::make(std::move(parts));
}

Ring read_from_new(const Ring& changing) {
  ensure(changing.stage() == Stage::read_old, "the newcomers are read after they have been written");
  RingParts parts = successor(changing);
  parts.stage = Stage::read_new;
  activate_joining(parts.members);
  return made(std::move(parts));
}

Ring settle(const Ring& changing) {
  ensure(changing.stage() == Stage::read_new, "a change ends when the newcomers are read");
  RingParts parts = successor(changing);
  parts.present = std::move(parts.next);
  settle(parts);
  return made(std::move(parts));
}

Ring abort_change(const Ring& changing) {
  ensure(changing.stage() == Stage::read_old, "only what nobody reads yet can be given up");
  RingParts parts = successor(changing);
  const auto is_active = [](const Member& member) { return member.standing == Standing::active; };
  if (parts.replicas_before == 0 && std::ranges::all_of(parts.members, is_active))
    for (Member& member : parts.members) member.slice = 0;
  std::erase_if(parts.members, [](const Member& member) { return member.standing == Standing::joining; });
  for (Member& member : parts.members) member.standing = Standing::active;
  if (parts.replicas_before != 0) parts.replicas = std::exchange(parts.replicas_before, 0);
  settle(parts);
  return made(std::move(parts));
}

Ring with_policy(const Ring& ring, Policy policy) {
  RingParts parts = child_of(ring);
  if (policy.sites.homes != parts.policy.sites.homes) std::ranges::fill(parts.versions, parts.epoch);
  parts.policy = std::move(policy);
  return made(std::move(parts));
}

Ring with_incarnation(const Ring& ring, NodeId member, std::uint64_t incarnation) {
  ensure(ring.policy().allows(Feature::incarnations) && ring.find(member) != nullptr,
         "only a member has an incarnation");
  RingParts parts = child_of(ring);
  std::ranges::find(parts.members, member, &Member::id)->incarnation = incarnation;
  for (const PartitionId partition : ring.partitions_of(member)) parts.versions[partition.value] = parts.epoch;
  return made(std::move(parts));
}

Ring with_fence(const Ring& ring, NodeId member, bool fenced) {
  ensure(ring.policy().allows(Feature::exclusions) && ring.find(member) != nullptr, "only a member is fenced");
  RingParts parts = child_of(ring);
  std::ranges::find(parts.members, member, &Member::id)->fenced_at = fenced ? parts.epoch : Epoch{};
  for (const PartitionId partition : ring.partitions_of(member)) parts.versions[partition.value] = parts.epoch;
  return made(std::move(parts));
}

bool can_exclude(const Ring& ring, NodeId member) {
  if (!ring.policy().allows(Feature::exclusions) || !ring.settled()) return false;
  const auto stays = [&](NodeId node) { return node != member && !ring.is_fenced(node); };
  return std::ranges::all_of(ring.partitions_of(member), [&](PartitionId partition) {
    const auto list = ring.preference_list(partition);
    return 2 * std::ranges::count_if(list, stays) > std::ssize(list);
  });
}

std::optional<Ring> with_exclusions(const Ring& ring) {
  RingParts parts = child_of(ring);
  for (Member& member : parts.members) {
    if (!member.fenced_at || member.excluded()) continue;
    if (!can_exclude(ring, member.id)) return std::nullopt;
    member.stale_before = member.fenced_at;
  }
  return made(std::move(parts));
}

bool same_placement(const Ring& a, const Ring& b) {
  if (a.stage() != b.stage()) return false;  // spares most changes two copies of all lists
  const auto placement = [](const RingParts& p) {
    return std::tie(p.cluster, p.replicas, p.stage, p.members, p.present, p.next, p.versions, p.lineages);
  };
  return placement(a.parts()) == placement(b.parts());
}

bool may_follow(const Ring& ring, const Ring& next) {
  if (next.cluster() != ring.cluster() || next.epoch().value != ring.epoch().value + 1) return false;
  const bool moves_homes = ring.policy().sites.homes != next.policy().sites.homes;
  if (may_replace(ring.policy(), next.policy()) && (moves_homes || same_placement(ring, next)))
    return next == with_policy(ring, next.policy());
  for (const Member& member : next.members())
    if (const Member* before = ring.find(member.id); before != nullptr && before->incarnation != member.incarnation)
      return ring.policy().allows(Feature::incarnations) &&
             next == with_incarnation(ring, member.id, member.incarnation);
  for (const Member& member : next.members()) {
    const Member* before = ring.find(member.id);
    if (before == nullptr) continue;
    if (before->stale_before != member.stale_before) return next == with_exclusions(ring);
    if (before->fenced_at != member.fenced_at)
      return ring.policy().allows(Feature::exclusions) && next == with_fence(ring, member.id, !before->fenced_at);
  }
  switch (ring.stage()) {
    case Stage::settled: {
      RingParts parts = next.parts();
      const auto begun = next.settled() ? begin_change(ring, named_before(ring, next), parts.present, parts.replicas)
                                        : begin_change(ring, std::move(parts.members), parts.next, parts.replicas);
      return begun && *begun == next;
    }
    case Stage::read_old: return next == read_from_new(ring) || next == abort_change(ring);
    case Stage::read_new: return next == settle(ring);
  }
  return false;
}

}  // namespace starling::ring
