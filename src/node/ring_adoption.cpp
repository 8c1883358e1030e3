#include "node/ring_adoption.hpp"

#include <algorithm>
#include <utility>

#include "node/cluster.hpp"
#include "node/memory_of_cluster.hpp"
#include "node/peer_book.hpp"
#include "ring/change.hpp"

namespace starling::node {
namespace {

bool is_new_lineage(const ring::Ring& before, const ring::Ring& ring) {
  return ring.lineages().size() > before.lineages().size();
}

/// Must precede the save of the ring that lacks this node. Otherwise it could ask to join again after a crash.
void record_forced_removal(Cluster& cluster, port::Outbox& out) {
  cluster.fenced = true;
  out.store(cluster.tickets.next(), storage::SaveRecord{fence_record_name, "removed by force"});
}

/// Marks the partitions that `next` reads from this node, although this directory has not fetched them: it is a
/// snapshot from before their transfer.
void recover_missed_transfers(Cluster& cluster, const ring::Ring& before, const ring::Ring& next, port::Outbox& out) {
  const NodeId self = cluster.boot.node;
  std::vector<PartitionId> missed = next.partitions_of(self);
  std::erase_if(missed, [&](PartitionId one) {
    const bool fetched =
        before.owns(self, one) && (cluster.votes.admitted() || !cluster.transfer.arrivals().misses(one));
    return fetched || std::ranges::count(next.preference_list(one), self) == 0;
  });
  if (!is_new_lineage(before, next))
    cluster.recovering.add(missed, "has forgotten a ring change", cluster.tickets, out);
}

/// Tells the modules that move or serve partitions. A new policy alone must not restart their work.
void adopt_placement(Cluster& cluster, const ring::Ring& before, Instant now, port::Outbox& out) {
  const ring::Ring& ring = cluster.ring();
  cluster.actor_check.on_ring(out);
  cluster.recovering.on_ring(ring, cluster.boot.node, cluster.tickets, out);
  recover_missed_transfers(cluster, before, ring, out);
  cluster.exclusions.on_ring(cluster.view(now), out);
  cluster.transfer.on_ring(cluster.view(now), out);
  cluster.repair.on_ring(cluster.view(now), out);
  cluster.handoff.on_ring(cluster.view(now), out);
  cluster.baseline_exchange.on_ring(cluster.view(now), out);
  if (const auto& lacking = cluster.recovering.partitions(); !lacking.empty())  // others are asked now
    cluster.repair.repair_now({lacking.begin(), lacking.end()}, cluster.view(now), out);
  if (is_new_lineage(before, ring)) {
    cluster.recovering.add_all_of(ring, cluster.boot.node, cluster.tickets, out);
    cluster.repair.start_over(ring.partitions_of(cluster.boot.node), cluster.view(now), out);
  }
  cluster.coordinator.on_ring(cluster.view(now), out);
}

std::vector<BytesView> buckets_with_atomic_items(const ring::Ring& ring) {
  std::vector<BytesView> buckets;
  for (const auto& [name, defaults] : ring.policy().buckets)
    if (defaults.atomic_items) buckets.emplace_back(name);
  return buckets;
}

/// Sends the present ring to its members and to those of the ring before.
void announce(const Cluster& cluster, const ring::Ring& before, port::Outbox& out) {
  std::set<NodeId> others = health::member_ids(before);
  others.merge(health::member_ids(cluster.ring()));
  others.erase(cluster.boot.node);
  const wire::RingIs message{encode(cluster.ring())};
  for (const NodeId other : others) out.send(other, message);
}

}  // namespace

void RingAdoption::take(Cluster& cluster, ring::Ring ring, Instant now, port::Outbox& out) {
  if (next_ && next_->epoch() >= ring.epoch()) return;
  // A former member that is stopping must not join again: it would carry the change beyond where it can be aborted.
  // It takes other rings, which its last requests need.
  const bool joins_again = cluster.stranger() && ring.find(cluster.boot.node) != nullptr;
  if (joins_again && cluster.membership.self().state == wire::MemberState::left) return;
  cluster.policy_age.on_decided(cluster.ring(), ring);
  if (is_new_lineage(cluster.ring(), ring)) {
    cluster.recovering.add_all_of(ring, cluster.boot.node, cluster.tickets, out);
    if (!cluster.stranger() && !ring.find(cluster.boot.node)) record_forced_removal(cluster, out);
  }
  recover_missed_transfers(cluster, cluster.ring(), ring, out);  // saved before the ring is
  if (!ring::same_placement(cluster.ring(), ring)) cluster.transfer.make_room(ring, cluster.view(now), out);
  cluster.save_addresses(out);  // a start with this ring must find its members
  next_ = std::move(ring);
}

void RingAdoption::on_saved(Cluster& cluster, const Result<storage::Answer>& answer, Instant now, port::Outbox& out) {
  if (const auto before = cluster.book.on_stored(answer, out))
    adopt(cluster, *before, now, out);
  else if (!answer)
    cluster.new_lineage.give_up(answer.error());
}

void RingAdoption::adopt(Cluster& cluster, const ring::Ring& before, Instant now, port::Outbox& out) {
  const ring::Ring& ring = cluster.ring();
  cluster.membership.on_ring(ring.epoch(), health::member_ids(ring), out, port::required_version(ring));
  if (is_new_lineage(before, ring))
    out.store(cluster.tickets.next(),
              storage::SaveRecord{forced_out_record_name, encode_book(cluster.membership.forced_out())});
  cluster.events.on_ring(before, cluster.view(now));
  cluster.votes.on_ring(ring);
  cluster.voters.on_ring();
  if (!cluster.votes.admitted()) cluster.votes.recover_votes(now, out);
  if (!ring::same_placement(before, ring))
    adopt_placement(cluster, before, now, out);
  else if (buckets_with_atomic_items(before) != buckets_with_atomic_items(ring))
    cluster.coordinator.on_ring(cluster.view(now), out);  // the bucket's watches must start again
  cluster.atomic.on_ring(cluster.view(now), out);
  cluster.local_site.on_ring(ring);
  cluster.announce_serving(out);
  cluster.new_lineage.on_ring(before, ring);
  if (cluster.revoked.on_policy(before.policy(), ring.policy()))
    out.store(cluster.tickets.next(), storage::SaveRecord{cluster.revoked.record_name, cluster.revoked.record()});
  // After adopt_placement(), or this node would report that it has nothing left to fetch for the change.
  cluster.changes.on_ring(cluster.view(now), out);
  if (decided_here_ == ring.epoch()) announce(cluster, before, out);
  cluster.epochs.on_ring(ring, out);
  cluster.policy_requests.on_ring(cluster.view(now), out);
}

void RingAdoption::after_step(Cluster& cluster, Instant now, port::Outbox& out) {
  if (auto decided = cluster.votes.take_decided(); decided && cluster.book.is_news(*decided)) {
    decided_here_ = decided->epoch();
    take(cluster, *std::move(decided), now, out);
  }
  if (auto agreed = cluster.new_lineage.take_decided()) {
    decided_here_ = agreed->epoch();
    if (cluster.book.is_news(*agreed))
      take(cluster, *std::move(agreed), now, out);
    else
      cluster.new_lineage.give_up({ErrorCode::unavailable, "the ring is changing: try again"});
  }
  if (next_ && cluster.transfer.leftovers().has_room()) cluster.book.take(*std::exchange(next_, std::nullopt), out);
}

}  // namespace starling::node
