#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "admin/change/change_requests.hpp"
#include "admin/change/ring_changes.hpp"
#include "admin/exclusion/exclusions.hpp"
#include "admin/exclusion/suspensions.hpp"
#include "admin/policy/policy_age.hpp"
#include "admin/policy/policy_requests.hpp"
#include "admin/policy/token_uses.hpp"
#include "atomic/service.hpp"
#include "coordinator/coordinator.hpp"
#include "erasure/service.hpp"
#include "expiry/cluster_clock.hpp"
#include "expiry/sweep.hpp"
#include "feed/service.hpp"
#include "flow/entry.hpp"
#include "handoff/handoff.hpp"
#include "health/judge/quorum_watch.hpp"
#include "health/observe/event_watch.hpp"
#include "health/observe/last_backup.hpp"
#include "health/observe/last_seen.hpp"
#include "health/observe/load_report.hpp"
#include "health/observe/reaches.hpp"
#include "health/observe/slow_disks.hpp"
#include "membership/membership.hpp"
#include "node/config.hpp"
#include "node/ring_adoption.hpp"
#include "port/secrets.hpp"
#include "recovery/actor_check.hpp"
#include "recovery/recovering.hpp"
#include "repair/baseline_exchange.hpp"
#include "repair/repair.hpp"
#include "replica/replica.hpp"
#include "sites/local/local_site.hpp"
#include "sites/sites.hpp"
#include "topology/cluster_record.hpp"
#include "topology/conductor.hpp"
#include "topology/epoch_watch.hpp"
#include "topology/joiners.hpp"
#include "topology/new_lineage.hpp"
#include "topology/revoked_tokens.hpp"
#include "topology/ring_book.hpp"
#include "topology/secret_rollover.hpp"
#include "topology/voter_watch.hpp"
#include "transfer/transfer.hpp"
#include "wire/boot_id.hpp"

namespace starling::node {

struct Rooms;

/// The ring and all modules that need one. Lives from the first ring until the process exits, even after leaving.
/// It wires the modules together: each gets its collaborators here, and none sees this struct.
struct Cluster {
  Cluster(Rooms& rooms, ring::Ring ring);

  const ring::Ring& ring() const { return *book.ring(); }
  port::View view(Instant now) const {
    return {ring(),
            membership,
            now,
            served_at,
            &handoff.owed(),
            peer_read,
            &slow_disks.members(),
            clock.time(),
            votes.admitted(),
            votes.incarnation() != 0,
            &flow,
            &exclusion_replica.gained(),
            &local_site.progress(),
            &baseline_exchange.baselines(),
            baseline_exchange.has_all()};
  }
  /// Returns the view for a data request, and records the activity.
  port::View serving(Instant now) {
    served_at = now;
    return view(now);
  }
  /// Runs `work`, which may call the modules that are built on sites::Runner.
  void run(Instant now, port::Outbox& out, const std::function<void()>& work);
  /// Returns whether this node has left the ring or was removed.
  bool stranger() const { return !roster.is_member(); }

  /// Starts the modules. `in_doubt`: the data directory may be incomplete. `before`: our last boot known to peers.
  void enter(bool in_doubt, const wire::BootId& before, Instant now, port::Outbox& out);
  /// Applies reloaded rates, periods, quorums and timeouts.
  void on_config_changed(Instant now, port::Outbox& out);
  /// Ends the requests that wait for changes, and all work of links.
  void on_stop(Instant now, port::Outbox& out);
  void on_connected(NodeId node, Instant now, port::Outbox& out);
  void on_peer_lost(NodeId node, Instant now, port::Outbox& out);
  void on_node_timer(port::Ticket ticket, Instant now, port::Outbox& out);
  void on_change_timer(port::Ticket ticket, Instant now, port::Outbox& out);
  void on_node_stored(port::Ticket ticket, Result<storage::Answer>& answer, Instant now, port::Outbox& out);

  /// Reacts to rollbacks, data loss and ring changes found during a step.
  void after_step(Instant now, port::Outbox& out);
  /// Stops requests from waiting for members that are down.
  void handle_lost_peers(Instant now, port::Outbox& out);
  /// Lets the neighbours vouch for this node's next start (recovery/actor_check.hpp).
  void announce_serving(port::Outbox& out) const;
  /// Saves the members' addresses for the next start, if they have changed.
  void save_addresses(port::Outbox& out);
  /// Schedules anti-entropy where hints were refused.
  void handle_refused_hints(Instant now, port::Outbox& out);

  // Owned by the node.
  const Config& config;
  const Instant started;
  storage::BootRecord& boot;
  const topology::ClusterRecord& record;
  port::Tickets& tickets;
  const port::SecretSource& secrets;
  membership::Membership& membership;
  topology::Register& votes;
  recovery::Recovering& recovering;

  mutable flow::Control flow{boot.node};  ///< outlives the modules, which hold reservations
  flow::Entry entry{flow};
  topology::RingBook book;
  topology::VoterWatch voters{boot.node, votes, book};
  topology::Joiners joiners{config.installation};
  topology::Conductor conductor;
  topology::NewLineage new_lineage;
  topology::RevokedTokens revoked{boot.record(topology::RevokedTokens::record_name)};
  topology::EpochWatch epochs{boot.node};
  topology::SecretRollover secret_rollover{boot.node, config.secret_grace};
  RingAdoption adoption;

  repair::BaselineExchange baseline_exchange{boot, tickets};
  replica::Replica replica;
  handoff::Handoff handoff;
  transfer::Transfer transfer;
  repair::Repair repair;
  coordinator::Coordinator coordinator;
  atomic::Service atomic{boot, recovering.partitions(), started};
  recovery::ActorCheck actor_check;
  recovery::ActorWitness actor_witness;

  expiry::ClusterClock clock{boot.node, boot.nonce};
  expiry::EarlyRepair early_repair{repair};
  expiry::Sweep expiry{boot.node, boot.nonce, tickets, coordinator, atomic, early_repair};

  health::Reaches reaches{boot.node, recovering.partitions(), tickets};
  health::LastSeen sightings{started};
  health::SlowDisks slow_disks{boot.node};
  health::LastBackup last_backup{boot, tickets};
  health::LoadReport load{membership, flow, handoff, transfer, repair};
  health::QuorumWatch quorum_watch;
  const health::Roster roster{boot.node, book, membership, reaches, voters, joiners, sightings};
  health::EventWatch events;

  erasure::Service erasure{
      {roster, reaches, coordinator, atomic, repair, early_repair, transfer, handoff, recovering.partitions()},
      boot,
      config.erase_within,
      tickets,
      started};

  sites::LocalSite local_site{{boot.node, boot.nonce}, recovering.partitions(), reaches};
  feed::Service change_feed{local_site, record.secret, [this] { return atomic.highest_round(); }};
  sites::Sites sites{local_site, boot.nonce, std::bind_front(&atomic::Service::drain, &atomic)};

  admin::TokenUses token_uses{boot, tickets};
  admin::PolicyAge policy_age{roster, votes, actor_check, clock, config.users_stale_after, started};
  admin::PolicyRequests policy_requests{roster, votes, epochs, secrets};
  admin::RingChanges changes{roster, record, conductor, joiners, transfer};
  admin::ChangeRequests change_requests{roster, changes, votes, new_lineage, reaches, policy_age};
  admin::ExclusionReplica exclusion_replica{boot.node, tickets, recovering, repair, atomic};
  admin::Exclusions exclusions{roster, votes, actor_check, exclusion_replica, early_repair};
  admin::Suspensions suspensions{roster, reaches, votes, exclusions, early_repair};

  Instant served_at;  ///< time of the last data request
  port::PeerRead peer_read;
  bool ready{};   ///< its actors are confirmed, and it is not stopping
  bool fenced{};  ///< this node was removed by force

 private:
  void poll_members(Instant now, port::Outbox& out);
  void poll_sites(Instant now, port::Outbox& out);
  void schedule_poll(Instant now, port::Outbox& out);
  void handle_rollback(Instant now, port::Outbox& out);
  void handle_data_loss(Instant now, port::Outbox& out);

  port::Ticket poll_timer_;
  port::Ticket book_saving_;
  std::uint64_t book_saved_{};
  bool rolled_back_{};  ///< a rollback has put all partitions into recovery
  bool renewed_{};      ///< the incarnation began in this process, and so has forgotten nothing
  /// Repair progress and epoch at the last review of the recovering partitions.
  std::optional<std::pair<std::uint64_t, Epoch>> reviewed_;
};

}  // namespace starling::node
