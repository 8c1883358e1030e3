#include "node/cluster.hpp"

#include "health/judge/settings.hpp"
#include "membership/node_names.hpp"
#include "node/peer_book.hpp"
#include "node/rooms.hpp"
#include "storage/fork_records.hpp"
#include "storage/transient_records.hpp"

namespace starling::node {

namespace {

constexpr Duration poll_period = 1s;

wire::Settings reported_settings(const Config& config) {
  return {config.replicas, config.partitions,          config.expected_nodes, config.read,
          config.write,    config.gossip.probe_period, config.durable};
}

coordinator::Config coordinator_config(const Config& config) {
  coordinator::Config requests;
  requests.read = config.read;
  requests.write = config.write;
  requests.timeout = config.timeout;
  requests.may_issue = false;
  return requests;
}

}  // namespace

Cluster::Cluster(Rooms& rooms, ring::Ring ring)
    : config(rooms.config),
      started(rooms.started),
      boot(rooms.boot),
      record(*rooms.memory.cluster),
      tickets(rooms.tickets),
      secrets(rooms.secrets),
      membership(rooms.membership),
      votes(rooms.votes),
      recovering(rooms.recovering),
      conductor(boot.node, votes),
      new_lineage(boot.node, Random(boot.nonce)),
      replica({}, boot.node, rooms.random.fork(), &baseline_exchange.baselines()),
      handoff({.period = config.handoff_period}, boot.node, rooms.random.fork()),
      transfer(config.transfer, boot.node, Random(boot.nonce)),
      repair(config.repair, boot, transfer, rooms.random.fork()),
      coordinator(coordinator_config(config), boot.node, record.secret, rooms.random.fork()),
      actor_check(boot.node, config.actor_patience, tickets, boot.retired, boot.unclean_stop),
      actor_witness(tickets),
      events(roster, reaches.event_log(), rooms.wall, started),
      fenced(rooms.memory.fenced) {
  book.open(std::move(ring), boot.record(storage::ring_chain_record));
  reaches.set_usage(rooms.disk.usage());
  reaches.set_settings(reported_settings(config));
  coordinator.on_idle_watch([this](port::ClientToken client, Instant now) {
    entry.on_answered({client, port::ScanReply{}}, now);  // frees its share
  });
}

void Cluster::enter(bool in_doubt, const wire::BootId& before, Instant now, port::Outbox& out) {
  out.add(port::JoinedCluster{record.cluster});
  for (auto& message : health::overridden_settings(reported_settings(config), ring(), "this node"))
    out.notice(port::NoticeKind::setting_overridden, port::Severity::warning, {}, std::move(message));
  votes.on_ring(ring());
  // The first start of a fork is a new node. Otherwise the incarnation is saved before the signs of the loss are
  // erased.
  renewed_ = boot.records.contains(storage::fork_record) && !boot.records.contains(recovery::BootIdCheck::record_name);
  if ((in_doubt || !boot.damage.empty() || !boot.lost.empty()) && !std::exchange(renewed_, true)) votes.renew(out);
  recovering.start(in_doubt, ring(), boot.node, tickets, out);
  membership.on_ring(book.epoch(), health::member_ids(ring()), out, port::required_version(ring()));
  membership.set_forced_out(decode_book(boot.record(forced_out_record_name)));
  auto known = known_members(boot, record);
  if (before.generation) known.push_back({.node = boot.node, .generation = before.generation, .nonce = before.nonce});
  membership.start(record.cluster, std::move(known), now, out);
  membership.introduce_ourselves(
      out, book.epoch() == Epoch{1} && ring().policy().allows(ring::Feature::datagram_introductions));
  baseline_exchange.poll(view(now), out);
  handoff.start(view(now), out);
  transfer.on_ring(view(now), out);
  repair.start(view(now), out);
  exclusion_replica.resume(boot.record(admin::ExclusionReplica::record_name), ring());
  exclusions.on_ring(view(now), out);
  if (const auto& lacking = recovering.partitions(); !lacking.empty())
    repair.repair_now({lacking.begin(), lacking.end()}, view(now), out);
  changes.start(view(now), out);
  expiry.start(view(now), out);
  schedule_poll(now, out);
}

void Cluster::on_config_changed(Instant now, port::Outbox& out) {
  transfer.take_over(config.transfer.rate, config.transfer.leftover_grace);
  repair.take_over(config.repair.interval, config.repair.rate, config.repair.scrub_period);
  coordinator.take_over(config.read, config.write, config.timeout);
  reaches.set_settings(reported_settings(config));
  repair.keep_to_periods(view(now), out);
}

void Cluster::on_stop(Instant now, port::Outbox& out) {
  ready = false;
  atomic.on_stop(view(now), out);
  coordinator.on_stop(out);
  expiry.on_stop();
  erasure.on_stop();
  change_requests.on_stop(out);
  run(now, out, [&] {
    local_site.server().on_stop();
    change_feed.on_stop();
    sites.on_stop();
  });
}

void Cluster::run(Instant now, port::Outbox& out, const std::function<void()>& work) {
  local_site.runner().run(view(now), out, work);
}

void Cluster::on_connected(NodeId node, Instant now, port::Outbox& out) {
  clock.on_connected(node);
  baseline_exchange.on_connected(node, view(now), out);
  voters.on_connected(node, out);
  reaches.on_connected(node, view(now), out);
  actor_check.on_connected(node, out);
  if (ready) recovery::announce_serving(node, ring(), out);
  handoff.on_connected(node, view(now), out);
  transfer.on_connected(node, view(now), out);
  repair.on_connected(node, view(now), out);
  atomic.on_connected(node, view(now), out);
}

void Cluster::on_peer_lost(NodeId node, Instant now, port::Outbox& out) {
  flow.on_peer_lost(node);
  baseline_exchange.on_peer_lost(node);
  handoff.on_peer_lost(node);
  transfer.on_peer_lost(node);
  repair.on_peer_lost(node);
  conductor.on_peer_lost(node);
  epochs.on_peer_lost(node);
  reaches.on_peer_lost(node);
  coordinator.on_peer_lost(node, view(now), out);
  atomic.on_peer_lost(node, view(now), out);
  run(now, out, [&] { local_site.runner().on_peer_lost(node); });
}

void Cluster::on_node_timer(port::Ticket ticket, Instant now, port::Outbox& out) {
  actor_check.on_timer(ticket, now, out);
  expiry.on_timer(ticket, view(now), out);
  erasure.on_timer(ticket, view(now), out);
  if (ticket == poll_timer_) poll_members(now, out);
}

void Cluster::on_change_timer(port::Ticket ticket, Instant now, port::Outbox& out) {
  using Owner = topology::ChangeTickets::Owner;
  switch (topology::ChangeTickets::owner_of(ticket)) {
    case Owner::votes: return votes.on_timer(ticket, now, out);
    case Owner::new_lineage: return new_lineage.on_timer(ticket, now, out);
    case Owner::requests: return change_requests.on_timer(ticket, view(now), out);
    case Owner::policy: return policy_requests.on_timer(ticket, view(now), out);
    case Owner::conductor: return changes.on_timer(ticket, view(now), out);
  }
}

void Cluster::on_node_stored(port::Ticket ticket, Result<storage::Answer>& answer, Instant now, port::Outbox& out) {
  actor_witness.on_stored(ticket, answer, out);
  baseline_exchange.on_stored(ticket, answer, view(now), out);
  recovering.on_stored(ticket, answer, tickets, out);
  if (answer && std::holds_alternative<storage::RecoverAnswer>(*answer)) reviewed_.reset();
  actor_check.on_stored(ticket, answer, ring(), now, out);
  if (const auto* removed = answer ? std::get_if<storage::RemoveExpiredAnswer>(&*answer) : nullptr)
    for (const auto& merged : removed->merges)
      if (merged && merged->to_show) replica.show_to_others(*merged, ring(), out);
  expiry.on_stored(ticket, answer, view(now), out);
  erasure.on_stored(ticket, answer, view(now), out);
  if (ticket == book_saving_ && !answer) book_saved_ = 0;  // disk full: retry at the next poll
}

/// Records the members' reachability and addresses for the status, the log and the next start.
void Cluster::poll_members(Instant now, port::Outbox& out) {
  sightings.poll(ring(), membership, now);
  quorum_watch.poll(
      ring(), roster.impairments(now), [this](NodeId node) { return full_name_of(membership, node); }, out);
  if (!stranger()) votes.recover_votes(now, out);
  votes.save_witnessed(out);
  voters.poll(view(now), out);
  if (conductor.has_orders()) reaches.ask(view(now), out);
  secret_rollover.poll(view(now), epochs, votes, out);
  exclusions.poll(view(now), out);
  early_repair.poll(view(now), out);
  baseline_exchange.poll(view(now), out);
  clock.tick(view(now), out);
  policy_age.poll(view(now), out);
  last_backup.poll(view(now), out);
  if (ready) erasure.poll(view(now), out);
  atomic.poll(view(now), out);
  poll_sites(now, out);
  flow.poll(view(now), out);
  entry.poll();
  entry.transfers().set_floor(config.large_rate, ring().replicas());
  slow_disks.tick(view(now), membership, tickets, out);
  save_addresses(out);
  schedule_poll(now, out);
}

void Cluster::poll_sites(Instant now, port::Outbox& out) {
  run(now, out, [&] {
    local_site.runner().poll();
    change_feed.poll();
    if (ready) sites.poll();
  });
  for (const NodeId peer : local_site.replica().take_peers_ahead()) repair.on_hint_refused(peer, view(now), out);
  reaches.set_links(sites.reports(view(now)));
  suspensions.poll(config.link_suspend_after, view(now), out);
}

void Cluster::announce_serving(port::Outbox& out) const {
  if (!ready) return;
  for (const NodeId peer : ring().neighbours_of(boot.node)) recovery::announce_serving(peer, ring(), out);
}

void Cluster::save_addresses(port::Outbox& out) {
  if (std::exchange(book_saved_, membership.book_version()) == membership.book_version()) return;
  book_saving_ = tickets.next();
  out.store(book_saving_, storage::SaveRecord{book_record_name, encode_book(membership.members())});
}

void Cluster::schedule_poll(Instant now, port::Outbox& out) {
  poll_timer_ = tickets.next();
  out.arm(poll_timer_, now + poll_period);
}

void Cluster::after_step(Instant now, port::Outbox& out) {
  if (const Generation ours = membership.self().generation; ours > boot.generation) {
    boot.generation = ours;
    actor_check.doubt_all(ring(), out);
  }
  if (auto lacking = transfer.take_lacking()) repair.on_lacking(*std::move(lacking), view(now), out);
  for (auto& [former_owner, page] : atomic.take_pages()) repair.on_message(former_owner, page, view(now), out);
  handle_rollback(now, out);
  handle_data_loss(now, out);
  exclusions.after_step(view(now), out);
  if (recovering.partitions().empty()) votes.on_recovered(out);
  votes.set_frozen(!book.conflicts().empty());
  adoption.after_step(*this, now, out);
  changes.after_step(view(now), out);
  policy_requests.after_step(view(now), out);
}

/// A node that was rolled back has forgotten dots, votes and rows. Whichever module finds that out, all three are put
/// in doubt, once for each incarnation.
void Cluster::handle_rollback(Instant now, port::Outbox& out) {
  const bool superseded = votes.take_superseded();
  if (superseded) rolled_back_ = renewed_ = false;
  const bool forgot_ring_vote = voters.take_rollback() || superseded;
  if ((atomic.take_rollback() || forgot_ring_vote) && !actor_check.rolled_back()) actor_check.doubt_all(ring(), out);
  if (!actor_check.rolled_back()) return;
  // An unreadable last write explains missing rows, and the node still has its promises. With new incarnations, two
  // such nodes of three could not admit each other.
  if ((boot.uncertain.empty() || forgot_ring_vote) && !std::exchange(renewed_, true)) votes.renew(out);
  if (std::exchange(rolled_back_, true)) return;
  votes.doubt_votes(out);
  const auto ours = ring().partitions_of(boot.node);
  recovering.add(ours, "was rolled back, according to its peers", tickets, out);
  reviewed_.reset();  // an earlier recovery may have left no progress to make
  if (superseded) return repair.start_over(ours, view(now), out);
  repair.repair_now(ours, view(now), out);
}

void Cluster::handle_data_loss(Instant now, port::Outbox& out) {
  if (const auto damaged = repair.take_damaged(); !damaged.empty()) {
    recovering.recover(damaged, ring(), tickets, out);
    atomic.on_rows_lost();
    local_site.replica().on_rows_lost();
    transfer.start_over(damaged, view(now), out);
    repair.start_over(damaged, view(now), out);
  }
  const std::pair reached{repair.progress() + atomic.heard(), book.epoch()};
  if (recovering.partitions().empty() || reviewed_ == reached) return;
  reviewed_ = reached;
  const auto caught_up = [&](PartitionId partition) {  // with rows, and with promises for atomic keys
    const std::size_t rows = repair.caught_up(partition, view(now));
    return ring().policy().allows(ring::Feature::atomic_keys) ? std::min(rows, atomic.heard(partition, ring())) : rows;
  };
  recovering.review(caught_up, ring(), tickets, out);
}

void Cluster::handle_lost_peers(Instant now, port::Outbox& out) {
  if (auto heard = membership.newer_epoch()) book.on_epoch_seen(heard->from, heard->epoch, now, out);
  for (const NodeId node : membership.take_lost()) {
    coordinator.on_peer_lost(node, view(now), out);
    atomic.on_peer_lost(node, view(now), out);
    run(now, out, [&] { local_site.runner().on_peer_lost(node); });
  }
}

void Cluster::handle_refused_hints(Instant now, port::Outbox& out) {
  for (const NodeId node : coordinator.take_unhinted()) repair.on_hint_refused(node, view(now), out);
}

}  // namespace starling::node
