#include "node/exclusions.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"
#include "node/cluster.hpp"
#include "ring/change.hpp"

namespace starling::node {
namespace {

/// A member is fenced after so long. Hints serve a shorter absence better, because it needs no resync.
constexpr Duration absence_max = 3h;
constexpr Duration absence_under_pressure = 10s;
/// The delay per member with a lower id, so that members seldom compete.
constexpr Duration fence_stagger = 1s;
constexpr Duration reclaim_order_life = 10s;

/// Returns the partitions that have a fenced replica which is not excluded yet.
std::set<PartitionId> barrier_partitions(const ring::Ring& ring) {
  std::set<PartitionId> partitions;
  for (const ring::Member& member : ring.members())
    if (ring.settled() && member.fenced_at && !member.excluded())
      for (const PartitionId partition : ring.partitions_of(member.id)) partitions.insert(partition);
  return partitions;
}

bool can_propose(const Cluster& cluster) {
  if (cluster.stranger() || cluster.votes.proposing() || !cluster.votes.admitted() || cluster.actor_check.running())
    return false;
  const auto voters = cluster.ring().voters();
  const auto reachable = [&](NodeId node) { return cluster.membership.reachable(node); };
  return 2 * std::ranges::count_if(voters, reachable) > std::ssize(voters);
}

}  // namespace

void Exclusions::start(Cluster& cluster, Instant now, port::Outbox& out) {
  ByteReader record(cluster.boot.record(record_name));
  resyncing_ = resynced_ = {record.varint()};
  while (!record.failed() && !record.finished()) {
    const PartitionId partition{static_cast<std::uint16_t>(record.varint())};
    gained_[partition] = {record.varint()};
  }
  owned_ = cluster.ring().partitions_of(cluster.boot.node);
  on_ring(cluster, now, out);
}

/// Release 0.5.0 reads only the first number.
void Exclusions::save(Cluster& cluster, port::Outbox& out) const {
  Bytes record = encode_varint(resynced_.value);
  for (const auto& [partition, epoch] : gained_) record += encode_varint(partition.value) + encode_varint(epoch.value);
  out.store(cluster.tickets.next(), storage::SaveRecord{record_name, std::move(record)});
}

void Exclusions::note_gains(Cluster& cluster, const ring::Member& self, port::Outbox& out) {
  const ring::Ring& ring = cluster.ring();
  const auto before = std::exchange(owned_, ring.partitions_of(self.id));
  const Epoch fence = std::max(self.fenced_at, self.stale_before);
  if (!fence) return;
  bool changed = false;
  for (const PartitionId partition : owned_) {
    const bool is_new = ring.newcomer(partition) == self.id || !std::ranges::binary_search(before, partition);
    if (!is_new || gained_[partition] >= fence) continue;
    gained_[partition] = ring.epoch();
    changed = true;
  }
  if (changed) save(cluster, out);
}

void Exclusions::on_ring(Cluster& cluster, Instant now, port::Outbox& out) {
  const ring::Ring& ring = cluster.ring();
  const auto before = std::exchange(excluded_, {});
  for (const ring::Member& member : ring.members()) {
    if (!member.excluded() || member.id == cluster.boot.node) continue;
    excluded_.insert(member.id);
    if (before.contains(member.id)) continue;
    out.notice(port::NoticeKind::member_excluded, port::Severity::warning, member.id,
               "is excluded: garbage no longer waits for it, and it will resync when it returns");
    cluster.expiry.hurry(now);
  }

  std::set<PartitionId> stale;
  if (const ring::Member* self = ring.find(cluster.boot.node)) {
    note_gains(cluster, *self, out);
    if (planted(Bug::returned_without_resync)) resynced_ = self->stale_before;
    const bool resumes = !self->fenced_at && std::exchange(resyncing_, self->stale_before) == self->stale_before;
    if (self->fenced_at || self->stale_before > resynced_)
      for (const PartitionId partition : ring.partitions_of(self->id))
        if (!resumes || cluster.recovering.stale().contains(partition)) stale.insert(partition);
  }
  const bool returned = stale.empty() && !cluster.recovering.stale().empty();
  cluster.recovering.set_stale(std::move(stale), cluster.tickets, out);
  begin_pulls(cluster, now, out);
  if (returned) cluster.repair.repair_now({}, cluster.view(now), out);  // it gets no hints for that time
}

void Exclusions::begin_pulls(Cluster& cluster, Instant now, port::Outbox& out) {
  using Purpose = repair::Resync::Purpose;
  const ring::Ring& ring = cluster.ring();
  const NodeId self = cluster.boot.node;
  const auto& stale = cluster.recovering.stale();
  std::set<PartitionId> partitions = stale;
  if (stale.empty() && !planted(Bug::excluded_before_barrier)) partitions = barrier_partitions(ring);
  // A resync must follow the fence, because the others reclaim rows until it is lifted.
  std::erase_if(partitions, [&](PartitionId one) { return ring.is_fenced(self) || !ring.owns(self, one); });
  cluster.repair.begin_resync(stale.empty() ? Purpose::barrier : Purpose::resync, std::move(partitions),
                              cluster.view(now), out);
}

void Exclusions::after_step(Cluster& cluster, Instant now, port::Outbox& out) {
  const auto done = cluster.repair.resync().take_done();
  if (done.empty()) return;
  std::set<PartitionId> stale = cluster.recovering.stale();
  if (stale.empty()) return report_barrier(cluster, now, out);
  ensure(!cluster.ring().is_fenced(cluster.boot.node), "a fenced member does not resync");
  for (const PartitionId partition : done) stale.erase(partition);
  cluster.recovering.set_stale(std::move(stale), cluster.tickets, out);
  if (!cluster.recovering.stale().empty()) return;
  resynced_ = resyncing_;
  save(cluster, out);
  out.notice(port::NoticeKind::resynced, port::Severity::info, {}, "has resynced after its exclusion");
  begin_pulls(cluster, now, out);
  cluster.repair.repair_now({}, cluster.view(now), out);  // the others fetch the writes that only this node has
}

void Exclusions::poll(Cluster& cluster, Instant now, port::Outbox& out) {
  const ring::Ring& ring = cluster.ring();
  const NodeId self = cluster.boot.node;
  std::erase_if(ordered_until_, [&](const auto& order) { return order.second <= now; });
  if (ring.is_fenced(self)) {
    if (can_propose(cluster)) cluster.votes.propose(ring::with_fence(ring, self, false), now, out);
    return;
  }
  for (const ring::Member& member : ring.members())
    if (!member.fenced_at && should_fence(cluster, member.id, now) && can_propose(cluster) &&
        ring::can_exclude(ring, member.id))
      return cluster.votes.propose(ring::with_fence(ring, member.id, true), now, out);
  report_barrier(cluster, now, out);
}

bool Exclusions::should_fence(const Cluster& cluster, NodeId node, Instant now) const {
  if (cluster.membership.reachable(node)) return false;
  // A restored node may not have heard of a healthy member yet, and a fence would stop that member's reads.
  if (ordered_until_.contains(node) && cluster.membership.known(node) &&
      ring::check_administrator(cluster.ring().policy(), ordered_by_))
    return true;
  // A member that others still reach would lift its fence again and again.
  const wire::MemberUpdate* known = cluster.membership.find(node);
  if (known != nullptr && known->state == wire::MemberState::alive) return false;
  const Duration absent = now - cluster.sightings.last_seen(node).value_or(cluster.started);
  const auto rank =
      std::ranges::count_if(cluster.ring().members(), [&](const auto& one) { return one.id < cluster.boot.node; });
  return absent >= (pressure_ ? absence_under_pressure : absence_max) + rank * fence_stagger;
}

void Exclusions::reclaim(Cluster& cluster, std::optional<ring::Requester> requester, Instant now, port::Outbox& out) {
  ordered_until_.clear();
  ordered_by_ = std::move(requester);
  cluster.expiry.hurry(now);
  for (const ring::Member& member : cluster.ring().members()) {
    if (!cluster.membership.reachable(member.id))
      ordered_until_[member.id] = now + reclaim_order_life;
    else if (member.id != cluster.boot.node)
      out.send(member.id, wire::Reclaim{});
  }
  poll(cluster, now, out);
}

void Exclusions::report_barrier(Cluster& cluster, Instant now, port::Outbox& out) {
  if (!cluster.repair.resync().idle()) return;
  const ring::Ring& ring = cluster.ring();
  const auto partitions = barrier_partitions(ring);
  // A replica that has lost votes does not count toward the majority.
  const auto is_intact = [&](PartitionId one) {
    return !ring.owns(cluster.boot.node, one) || cluster.atomic.may_vote(one, cluster.view(now));
  };
  if (partitions.empty() || !std::ranges::all_of(partitions, is_intact)) return;
  for (const ring::Member& first : ring.members()) {
    if (first.id == cluster.boot.node) return on_message(cluster, first.id, {ring.epoch()}, now, out);
    if (!first.fenced_at && cluster.membership.reachable(first.id))
      return out.send(first.id, wire::BarrierPassed{ring.epoch()});
  }
}

void Exclusions::on_message(Cluster& cluster, NodeId from, wire::BarrierPassed passed, Instant now, port::Outbox& out) {
  const ring::Ring& ring = cluster.ring();
  if (ring.find(from) == nullptr) return;
  passed_[from] = passed.epoch;
  const auto partitions = barrier_partitions(ring);
  for (const PartitionId partition : partitions)
    for (const NodeId node : ring.preference_list(partition))
      if (!ring.is_fenced(node) && passed_[node] != ring.epoch()) return;
  if (partitions.empty() || !can_propose(cluster)) return;
  if (const auto next = ring::with_exclusions(ring)) cluster.votes.propose(*next, now, out);
}

bool Exclusions::admit(const Cluster& cluster, NodeId from, wire::PullRequest& pull, Instant now, port::Outbox& out) {
  const ring::Ring& ring = cluster.ring();
  const NodeId self = cluster.boot.node;
  const auto refuse = [&](Error error, bool stale) {
    out.send(from, wire::PullReply{.request = pull.request, .error = std::move(error), .stale = stale});
    return false;
  };
  if (cluster.recovering.stale().contains(pull.partition))
    return refuse({ErrorCode::not_ready, "this replica was excluded, and has to resync first"}, !ring.is_fenced(self));
  if (!pull.stale_before || pull.partition.value >= ring.partitions()) return true;
  if (cluster.recovering.partitions().contains(pull.partition) ||
      std::ranges::count(ring.preference_list(pull.partition), self) == 0)
    pull.stale_before = {};
  else if (auto intact = cluster.atomic.may_vote(pull.partition, cluster.view(now)); !intact)
    return refuse(std::move(intact.error()), false);  // it is starting, and may yet find a rollback
  return true;
}

}  // namespace starling::node
