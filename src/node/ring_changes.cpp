#include "node/ring_changes.hpp"

#include <algorithm>
#include <utility>

#include "node/cluster.hpp"
#include "node/memory_of_cluster.hpp"
#include "node/placement.hpp"
#include "node/safety/takeover.hpp"
#include "ring/change.hpp"

namespace starling::node {

namespace {

bool is_new_lineage(const ring::Ring& before, const ring::Ring& ring) {
  return ring.lineages().size() > before.lineages().size();
}

/// Calls the conductor with what it has to know.
template <class Call>
void conduct(Cluster& cluster, Instant now, Call call) {
  const port::View view = cluster.view(now);
  call(situation_of(cluster, view));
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
  cluster.exclusions.on_ring(cluster, now, out);
  cluster.transfer.on_ring(cluster.view(now), out);
  cluster.repair.on_ring(cluster.view(now), out);
  cluster.handoff.on_ring(cluster.view(now), out);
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
  std::set<NodeId> others = member_ids(before);
  others.merge(member_ids(cluster.ring()));
  others.erase(cluster.boot.node);
  const wire::RingIs message{encode(cluster.ring())};
  for (const NodeId other : others) out.send(other, message);
}

/// Returns an empty string for the first request, also after a restart with other settings.
std::string why_held(const Cluster& cluster, const wire::JoinAsk& ask, Instant now) {
  if (std::ranges::count(cluster.joiners.waiting(cluster.ring(), now), member_of(ask), member_of) == 0) return {};
  const auto held = held_joins(cluster, now);
  const auto found = std::ranges::find(held, ask.node, &topology::HeldJoin::node);
  return found == held.end() ? std::string() : topology::as_message(found->problem);
}

}  // namespace

std::vector<wire::FoundingPropose::Contact> contacts_of_members(const Cluster& cluster) {
  std::vector<wire::FoundingPropose::Contact> contacts;
  for (const auto& member : cluster.membership.members())
    if (member.peer && cluster.ring().find(member.node)) contacts.push_back({member.node, member.peer});
  return contacts;
}

wire::ChangeReport report_change(const Cluster& cluster, const port::View& view) {
  const auto& arrivals = cluster.transfer.arrivals();
  const auto& leftovers = cluster.transfer.leftovers();
  return {.epoch = view.ring.epoch(),
          .arriving = static_cast<std::uint32_t>(arrivals.missing()),
          .arrived = static_cast<std::uint32_t>(arrivals.held()),
          .rows = arrivals.rows(),
          .bytes = arrivals.bytes(),
          // Before it is known what is left, something may be.
          .leftovers = leftovers.known() ? static_cast<std::uint32_t>(leftovers.kept()) : 1,
          .waits_for = arrivals.waits_for(view)};
}

topology::Situation situation_of(const Cluster& cluster, const port::View& view) {
  auto join = automatic_join(cluster, view.now);
  const Impairments impairments = cluster.impairments(view.now);
  return {.view = view,
          .own = report_change(cluster, view),
          .joiners = std::move(join.come),
          .relabelled = std::move(join.relabelled),
          .replaced = std::move(join.go),
          .impaired = impairments.members(),
          .unknown = impairments.unknown,
          .joiner_lost = is_joiner_lost(cluster, view.now)};
}

std::set<NodeId> member_ids(const ring::Ring& ring) {
  std::set<NodeId> ids;
  for (const ring::Member& member : ring.members()) ids.insert(member.id);
  return ids;
}

ring::Member member_of(const wire::JoinAsk& ask) {
  return {.id = ask.node,
          .zone = ask.zone,
          .weight = ask.weight,
          .standing = ring::Standing::joining,
          .machine = ask.machine};
}

void RingChanges::start(Cluster& cluster, Instant now, port::Outbox& out) {
  conduct(cluster, now, [&](const auto& situation) { cluster.conductor.on_ring(situation, out); });
}

void RingChanges::take(Cluster& cluster, ring::Ring ring, Instant now, port::Outbox& out) {
  if (next_ && next_->epoch() >= ring.epoch()) return;
  // A former member that is stopping must not join again: it would carry the change beyond where it can be aborted.
  // It takes other rings, which its last requests need.
  const bool joins_again = cluster.stranger() && ring.find(cluster.boot.node) != nullptr;
  if (joins_again && cluster.membership.self().state == wire::MemberState::left) return;
  cluster.policy_age.on_decided(cluster.ring(), ring);
  if (is_new_lineage(cluster.ring(), ring)) {
    cluster.recovering.add_all_of(ring, cluster.boot.node, cluster.tickets, out);
    if (!cluster.stranger() && !ring.find(cluster.boot.node)) be_fenced(cluster, out);
  }
  recover_missed_transfers(cluster, cluster.ring(), ring, out);  // saved before the ring is
  if (!ring::same_placement(cluster.ring(), ring)) cluster.transfer.make_room(ring, cluster.view(now), out);
  cluster.save_addresses(out);  // a start with this ring must find its members
  next_ = std::move(ring);
}

/// Before the ring is saved that says so.
void RingChanges::be_fenced(Cluster& cluster, port::Outbox& out) const {
  cluster.fenced = true;
  out.store(cluster.tickets.next(), storage::SaveRecord{fence_record_name, "removed by force"});
}

void RingChanges::on_saved(Cluster& cluster, const Result<storage::Answer>& answer, Instant now, port::Outbox& out) {
  if (const auto before = cluster.book.on_stored(answer, out))
    adopt(cluster, *before, now, out);
  else if (!answer)
    cluster.new_lineage.give_up(answer.error());
}

/// The order matters: what this node has to do for the change must be known before anybody asks how far it has come.
void RingChanges::adopt(Cluster& cluster, const ring::Ring& before, Instant now, port::Outbox& out) {
  const ring::Ring& ring = cluster.ring();
  cluster.membership.on_ring(ring.epoch(), member_ids(ring), port::required_version(ring));
  cluster.votes.on_ring(ring);
  cluster.voters.on_ring();
  if (!cluster.votes.admitted()) cluster.votes.recover_votes(now, out);
  if (!ring::same_placement(before, ring))
    adopt_placement(cluster, before, now, out);
  else if (buckets_with_atomic_items(before) != buckets_with_atomic_items(ring))
    cluster.coordinator.on_ring(cluster.view(now), out);  // the bucket's watches must start again
  cluster.atomic.on_ring(cluster.view(now), out);
  cluster.new_lineage.on_ring(before, ring);
  if (cluster.revoked.on_policy(before.policy(), ring.policy()))
    out.store(cluster.tickets.next(), storage::SaveRecord{cluster.revoked.record_name, cluster.revoked.record()});
  cluster.joiners.on_ring(ring, cluster.record, contacts_of_members(cluster), out);
  conduct(cluster, now, [&](const auto& situation) { cluster.conductor.on_ring(situation, out); });
  if (decided_here_ == ring.epoch()) announce(cluster, before, out);
  cluster.epochs.on_ring(ring, out);
  cluster.policy_requests.on_ring(cluster, now, out);
}

void RingChanges::on_join_ask(Cluster& cluster, NodeId from, const wire::JoinAsk& ask, Instant now, port::Outbox& out) {
  if (cluster.stranger()) return;
  cluster.joiners.on_message(from, ask, cluster.ring(), cluster.record, contacts_of_members(cluster), now, out,
                             why_held(cluster, ask, now));
  cluster.change_requests.on_join_ask(cluster, now, out);
  conduct(cluster, now, [&](const auto& situation) { cluster.conductor.look(situation, out); });
}

void RingChanges::on_report(Cluster& cluster, NodeId from, const wire::ChangeReport& report, Instant now,
                            port::Outbox& out) {
  // A member waits for us, perhaps with partitions that were ours before.
  if (report.reply_wanted && cluster.ring().settled()) cluster.transfer.forgo_grace();
  if (report.epoch < cluster.book.epoch()) out.send(from, wire::RingIs{encode(cluster.ring())});
  conduct(cluster, now, [&](const auto& situation) { cluster.conductor.on_report(from, report, situation, out); });
}

void RingChanges::on_timer(Cluster& cluster, port::Ticket ticket, Instant now, port::Outbox& out) {
  using enum topology::ChangeTickets::Owner;
  switch (topology::ChangeTickets::owner_of(ticket)) {
    case votes: return cluster.votes.on_timer(ticket, now, out);
    case new_lineage: return cluster.new_lineage.on_timer(ticket, now, out);
    case requests: return cluster.change_requests.on_timer(cluster, ticket, now, out);
    case policy: return cluster.policy_requests.on_timer(cluster, ticket, now, out);
    case conductor:
      return conduct(cluster, now, [&](const auto& situation) { cluster.conductor.on_timer(ticket, situation, out); });
  }
}

void RingChanges::ask_around(Cluster& cluster, Instant now, port::Outbox& out) {
  if (cluster.ring().settled()) return;
  conduct(cluster, now, [&](const auto& situation) { cluster.conductor.listen(situation, out); });
}

void RingChanges::after_step(Cluster& cluster, Instant now, port::Outbox& out) {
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
  const std::size_t arriving = cluster.transfer.arrivals().missing();
  const std::size_t kept = cluster.transfer.leftovers().kept();
  const bool further =
      std::exchange(arriving_, arriving) != arriving || (std::exchange(leftovers_, kept) != kept && kept == 0);
  if (further) conduct(cluster, now, [&](const auto& situation) { cluster.conductor.look(situation, out); });
  cluster.policy_requests.after_step(cluster, now, out);

  if (cluster.conductor.awaited().contains(cluster.boot.node) && cluster.ring().settled())
    cluster.transfer.forgo_grace();
}

}  // namespace starling::node
