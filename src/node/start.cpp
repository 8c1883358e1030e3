#include "node/start.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/node_files.hpp"
#include "node/lone_cluster.hpp"
#include "node/rooms.hpp"

namespace starling::node {

namespace {

using Life = Rooms::Life;
using Verdict = recovery::BootIdCheck::Verdict;

/// How long readiness waits for a majority: stopped members count as unreachable until their hello. The cluster's
/// periodic poll ensures that this timeout is checked.
constexpr Duration majority_timeout = 1s;

bool founds_alone(const Config& config) {
  return config.init != InitMode::never && config.seeds.empty() && !config.seeds_named;
}

/// Returns whether a surplus node has never been in a cluster. It has first asked its seeds for a while, because they
/// may have admitted it just before it stopped.
bool is_unneeded(const Rooms& rooms, Instant now) {
  return rooms.config.surplus && rooms.life == Life::waiting && !rooms.memory.ring && !rooms.founding.is_entering() &&
         now - rooms.started >= 10s;
}

/// Starts creating or joining a cluster. Ignores an unreadable invitation, which an operator can repeat.
void find_cluster(Rooms& rooms, Instant now, port::Outbox& out) {
  const Config& config = rooms.config;
  const Bytes& invitation = rooms.memory.invitation;
  if (!invitation.empty()) (void)rooms.founding.resume_joining(invitation, now, out);
  if (config.init == InitMode::always)
    rooms.founding.found_beside(config.seeds, config.seeds_configured, now, out, config.siblings);
  if (config.init != InitMode::never) return rooms.founding.ask_to_join(config.seeds, config.join_at_once, now, out);
  // It waits for an operator, unless its seeds know it as a member that has lost its disk.
  if (!config.seeds.empty() || config.seeds_named) rooms.founding.ask_to_join(config.seeds, false, now, out);
  if (invitation.empty())
    out.notice(port::NoticeKind::not_founded, port::Severity::info, {}, rooms.founding.waiting_for());
}

void become_ready(Rooms& rooms, Cluster& cluster, Instant now, port::Outbox& out) {
  rooms.life = Life::ready;
  cluster.ready = true;
  cluster.coordinator.confirm_actors();
  cluster.announce_serving(out);
  cluster.expiry.on_ready();
  if (!cluster.votes.admitted()) cluster.votes.recover_votes(now, out);
  cluster.voters.poll(cluster.view(now), out);
  cluster.atomic.on_ready(cluster.view(now), out);
  out.add(port::BecameReady{});
  out.notice(port::NoticeKind::node_ready, port::Severity::info, {},
             fmt::format("serves cluster {}", to_string(cluster.record.cluster)));
}

/// Makes a member confirm its actors before serving. A former member instead hands over its data and waits to rejoin.
void find_place(Rooms& rooms, Cluster& cluster, Instant now, port::Outbox& out) {
  if (cluster.stranger()) return;
  rooms.life = Life::confirming;
  rooms.founding.stop_asking();
  cluster.actor_check.start(now, out);
}

/// Enters a cluster that was just created or joined.
void begin_membership(Rooms& rooms, topology::Founded founded, Instant now, port::Outbox& out) {
  const std::size_t members = founded.ring.members().size();
  rooms.memory.cluster = std::move(founded.cluster);
  Cluster& cluster = rooms.cluster.emplace(rooms, std::move(founded.ring));
  out.notice(
      port::NoticeKind::cluster_founded, port::Severity::info, {},
      fmt::format("this node is one of {} members of cluster {} now", members, to_string(cluster.record.cluster)));
  out.store(rooms.tickets.next(),
            storage::SaveRecord{recovery::BootIdCheck::record_name,
                                rooms.boot_id_check.record_of({rooms.boot.generation, rooms.boot.nonce})});
  if (rooms.config.init == InitMode::automatic && founds_alone(rooms.config))
    out.store(rooms.tickets.next(), storage::SaveRecord{lone_record_name, "1"});
  cluster.enter(founded.was_member, rooms.boot_id_check.latest(), now, out);
  rooms.membership.trust_ourselves();
  if (founded.was_member) {
    cluster.voters.ask_all(out);
    find_place(rooms, cluster, now, out);
    return cluster.actor_check.doubt_all(cluster.ring(), out);
  }
  if (rooms.life == Life::waiting)
    become_ready(rooms, cluster, now, out);  // nothing was ever written, so there is no actor to confirm
}

void return_to_cluster(Rooms& rooms, Instant now, port::Outbox& out) {
  storage::BootRecord& boot = rooms.boot;
  const Verdict verdict = rooms.boot_id_check.verdict();
  Cluster& cluster = rooms.cluster.emplace(rooms, *rooms.memory.ring);
  const bool in_doubt = boot.elsewhere && (!boot.whole || verdict == Verdict::unheard);
  cluster.enter(in_doubt, rooms.boot_id_check.latest(), now, out);
  cluster.voters.ask_all(out);
  for (const ring::Member& member : cluster.ring().members()) cluster.reaches.on_peer_lost(member.id);
  boot.generation = rooms.membership.self().generation;
  if (verdict != Verdict::unheard) rooms.membership.trust_ourselves();
  // The actors of an incomplete directory were already put in doubt when it was opened.
  // Without other replicas nothing would expose a lost end of the log, whose dots a backup or a client may hold.
  const bool unconfirmable = boot.unclean_stop && cluster.ring().preference_list({0}).size() == 1;
  if ((in_doubt && boot.whole) || unconfirmable)
    out.store(rooms.tickets.next(), storage::DoubtActors{cluster.ring().partitions_of(boot.node)});
  if (boot.elsewhere) out.store(rooms.tickets.next(), storage::SaveRecord{storage::moved_record, {}});
  find_place(rooms, cluster, now, out);
  if (verdict == Verdict::behind) cluster.actor_check.doubt_all(cluster.ring(), out);
}

}  // namespace

void Start::begin(Rooms& rooms, Instant now, port::Outbox& out) const {
  const MemoryOfCluster& memory = rooms.memory;
  const std::vector<Address>& seeds = rooms.config.seeds;
  rooms.started = now;
  rooms.disk.start(rooms.boot.disk_full, rooms.tickets, now, out);
  if (!memory.unreadable.empty()) return rooms.halt(memory.unreadable, out);
  if (!seeds.empty()) rooms.membership.on_seeds(seeds, now, out);
  if (memory.ring) {
    const BytesView witnessed = rooms.boot.record(topology::WitnessedVotes::record_name);
    if (auto resumed = rooms.votes.resume(memory.vote, memory.incarnation, witnessed); !resumed)
      return rooms.halt(with_node_files("the vote on the next ring cannot be read: delete this node's files"), out);
    rooms.boot_id_check.start(*memory.ring, known_members(rooms.boot, *memory.cluster), seeds, now, out);
  } else if (!memory.pending_founding.empty()) {
    // The vote is binding, so an unreadable one must stop the node.
    if (auto resumed = rooms.founding.resume(memory.pending_founding, now, out); !resumed)
      return rooms.halt(with_node_files("the pending founding cannot be read: delete this node's files"), out);
    if (!founds_alone(rooms.config)) find_cluster(rooms, now, out);  // the founding may have failed
  } else if (founds_alone(rooms.config)) {
    rooms.founding.found_alone(now, out);
  } else {
    find_cluster(rooms, now, out);
  }
}

void Start::find_ring(Rooms& rooms, Instant now, port::Outbox& out) {
  if (auto founded = rooms.founding.take_founded()) return begin_membership(rooms, *std::move(founded), now, out);
  if (is_unneeded(rooms, now)) return rooms.stop(now, out);
  const recovery::BootIdCheck& check = rooms.boot_id_check;
  const bool saving = boot_id_saving_ != port::Ticket{};
  if (check.verdict() == Verdict::none || rooms.life != Life::waiting || saving) return;
  if (check.verdict() == Verdict::copy) return rooms.halt(check.clone_message(), out);
  // Persist the new boot id before announcing it.
  const Generation next{std::max(rooms.boot.generation.value, check.latest().generation.value + 1)};
  boot_id_saving_ = rooms.tickets.next();
  out.store(boot_id_saving_,
            storage::SaveRecord{recovery::BootIdCheck::record_name, check.record_of({next, rooms.boot.nonce})});
}

void Start::on_stored(Rooms& rooms, port::Ticket ticket, const Result<storage::Answer>& answer, Instant now,
                      port::Outbox& out) const {
  // Continue on a full disk, though the next start will not recognise this boot id. After a disk failure, the id must
  // not be announced.
  const bool kept = answer || answer.error().code == ErrorCode::disk_full;
  if (ticket == boot_id_saving_ && kept && rooms.life == Life::waiting) return_to_cluster(rooms, now, out);
}

void Start::take_place(Rooms& rooms, Cluster& cluster, Instant now, port::Outbox& out) {
  if (rooms.life == Life::waiting) find_place(rooms, cluster, now, out);
  // A node that was removed while it confirmed its actors has nothing to serve.
  if (rooms.life == Life::confirming && cluster.stranger()) rooms.life = Life::waiting;
  if (rooms.life != Life::confirming || !cluster.actor_check.done()) return;
  if (!confirmed_) confirmed_ = now;
  const bool in_reach =
      health::count_quorums(cluster.ring(), {.down = cluster.roster.impairments(now).down}).lost.partitions == 0;
  const bool can_serve = in_reach && !cluster.baseline_exchange.is_fetching();
  if (can_serve || now - *confirmed_ >= majority_timeout) become_ready(rooms, cluster, now, out);
}

}  // namespace starling::node
