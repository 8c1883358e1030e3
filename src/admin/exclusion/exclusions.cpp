#include "admin/exclusion/exclusions.hpp"

#include <algorithm>
#include <utility>

#include "ring/change.hpp"

namespace starling::admin {
namespace {

/// A member is fenced after so long. Hints serve a shorter absence better, because it needs no resync.
constexpr Duration absence_max = 3h;
constexpr Duration absence_under_pressure = 10s;
/// The delay per member with a lower id, so that members seldom compete.
constexpr Duration fence_stagger = 1s;
constexpr Duration reclaim_order_life = 10s;

}  // namespace

bool Exclusions::can_propose() const {
  if (!roster_.is_member() || votes_.proposing() || !votes_.admitted() || actor_check_.running()) return false;
  const auto voters = roster_.ring().voters();
  const auto reachable = [&](NodeId node) { return roster_.membership.reachable(node); };
  return 2 * std::ranges::count_if(voters, reachable) > std::ssize(voters);
}

bool Exclusions::is_reclaiming(Instant now) const {
  return now < reclaiming_until_ && ring::check_administrator(roster_.ring().policy(), ordered_by_);
}

void Exclusions::on_ring(const port::View& view, port::Outbox& out) {
  const auto before = std::exchange(excluded_, {});
  for (const ring::Member& member : view.ring.members()) {
    if (!member.excluded() || member.id == roster_.self) continue;
    excluded_.insert(member.id);
    if (before.contains(member.id)) continue;
    out.notice(port::NoticeKind::member_excluded, port::Severity::warning, member.id,
               "is excluded: garbage no longer waits for it, and it will resync when it returns");
    early_repair_.hurry(view.now);
  }
  replica_.on_ring(view, out);
}

void Exclusions::after_step(const port::View& view, port::Outbox& out) {
  if (replica_.after_step(view, out)) report_barrier(view, out);
}

void Exclusions::poll(const port::View& view, port::Outbox& out) {
  const ring::Ring& ring = roster_.ring();
  const NodeId self = roster_.self;
  std::erase_if(ordered_until_, [&](const auto& order) { return order.second <= view.now; });
  if (ring.is_fenced(self)) {
    if (can_propose()) votes_.propose(ring::with_fence(ring, self, false), view.now, out);
    return;
  }
  for (const ring::Member& member : ring.members())
    if (!member.fenced_at && should_fence(member.id, view) && can_propose() && ring::can_exclude(ring, member.id))
      return votes_.propose(ring::with_fence(ring, member.id, true), view.now, out);
  report_barrier(view, out);
}

bool Exclusions::should_fence(NodeId node, const port::View& view) const {
  if (roster_.membership.reachable(node)) return false;
  // A restored node may not have heard of a healthy member yet, and a fence would stop that member's reads.
  if (ordered_until_.contains(node) && roster_.membership.known(node) &&
      ring::check_administrator(roster_.ring().policy(), ordered_by_))
    return true;
  // A member that others still reach would lift its fence again and again.
  const wire::MemberUpdate* known = roster_.membership.find(node);
  if (known != nullptr && known->state == wire::MemberState::alive) return false;
  const Duration absent = view.now - roster_.sightings.last_seen(node);
  const auto rank =
      std::ranges::count_if(roster_.ring().members(), [&](const auto& one) { return one.id < roster_.self; });
  return absent >= (pressure_ ? absence_under_pressure : absence_max) + rank * fence_stagger;
}

void Exclusions::reclaim(std::optional<ring::Requester> requester, const port::View& view, port::Outbox& out) {
  ordered_until_.clear();
  reclaiming_until_ = view.now + reclaim_order_life;
  ordered_by_ = std::move(requester);
  early_repair_.hurry(view.now);
  for (const ring::Member& member : roster_.ring().members()) {
    if (!roster_.membership.reachable(member.id))
      ordered_until_[member.id] = view.now + reclaim_order_life;
    else if (member.id != roster_.self)
      out.send(member.id, wire::Reclaim{});
  }
  poll(view, out);
}

void Exclusions::report_barrier(const port::View& view, port::Outbox& out) {
  if (!replica_.has_passed_barrier(view)) return;
  const ring::Ring& ring = view.ring;
  for (const ring::Member& first : ring.members()) {
    if (first.id == roster_.self) return on_message(first.id, {ring.epoch()}, view, out);
    if (!first.fenced_at && roster_.membership.reachable(first.id))
      return out.send(first.id, wire::BarrierPassed{ring.epoch()});
  }
}

void Exclusions::on_message(NodeId from, wire::BarrierPassed passed, const port::View& view, port::Outbox& out) {
  const ring::Ring& ring = roster_.ring();
  if (ring.find(from) == nullptr) return;
  passed_[from] = passed.epoch;
  const auto partitions = barrier_partitions(ring);
  // Each unfenced replica must have passed under this very ring: an earlier one may lack a fence.
  for (const PartitionId partition : partitions)
    for (const NodeId node : ring.preference_list(partition))
      if (!ring.is_fenced(node) && passed_[node] != ring.epoch()) return;
  if (partitions.empty() || !can_propose()) return;
  if (const auto next = ring::with_exclusions(ring)) votes_.propose(*next, view.now, out);
}

}  // namespace starling::admin
