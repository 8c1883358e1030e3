#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "coordinator/coordinator.hpp"
#include "handoff/handoff.hpp"
#include "membership/membership.hpp"
#include "node/attendance.hpp"
#include "node/change_requests.hpp"
#include "node/config.hpp"
#include "node/quorum_watch.hpp"
#include "node/reaches.hpp"
#include "node/ring_changes.hpp"
#include "recovery/actor_check.hpp"
#include "recovery/recovering.hpp"
#include "repair/repair.hpp"
#include "replica/replica.hpp"
#include "topology/cluster_record.hpp"
#include "topology/conductor.hpp"
#include "topology/joiners.hpp"
#include "topology/new_lineage.hpp"
#include "topology/ring_book.hpp"
#include "transfer/transfer.hpp"
#include "wire/life.hpp"

namespace starling::node {

struct Rooms;

/// What a node has in a cluster and nowhere else: the ring, and all rooms that need one. It is made when there is a
/// ring, and stays until the process ends, also when the node has left.
struct Cluster {
  Cluster(Rooms& rooms, ring::Ring ring);

  const ring::Ring& ring() const { return *book.ring(); }
  port::View view(Instant now) const { return {ring(), membership, now, served_at, &handoff.owed(), peer_read}; }
  /// Of a request that reads or writes something.
  port::View serving(Instant now) {
    served_at = now;
    return view(now);
  }
  /// The ring does not have this node: it has left, or was removed.
  bool stranger() const { return ring().find(boot.node) == nullptr; }

  /// The first thing that is done here. `in_doubt`: nothing shows that the data directory is whole. `before`: the last
  /// life of this node that others know.
  void enter(bool in_doubt, const wire::Life& before, Instant now, port::Outbox& out);
  /// `config` has other rates, periods, levels and time-outs than before.
  void on_config_changed(Instant now, port::Outbox& out);
  void on_connected(NodeId node, Instant now, port::Outbox& out);
  void on_peer_lost(NodeId node, Instant now, port::Outbox& out);
  void on_node_timer(port::Ticket ticket, Instant now, port::Outbox& out);
  void on_node_stored(port::Ticket ticket, const Result<storage::Answer>& answer, Instant now, port::Outbox& out);

  /// What follows from a step: a later life of this node is known, something was lost, the ring changes.
  void after_step(Instant now, port::Outbox& out);
  /// Requests do not wait for a member that is gone until their time is up.
  void see_to_the_lost(Instant now, port::Outbox& out);
  /// What a node missed is found by comparing where no hint had room.
  void see_to_the_unhinted(Instant now, port::Outbox& out);

  // Of the node, which has them in no cluster too.
  const Config& config;
  const Instant started;
  storage::BootRecord& boot;
  const topology::ClusterRecord& record;
  port::Tickets& tickets;
  membership::Membership& membership;
  topology::Register& votes;
  recovery::Recovering& recovering;

  topology::RingBook book;
  topology::Joiners joiners;
  topology::Conductor conductor;
  topology::NewLineage new_lineage;
  RingChanges changes;
  ChangeRequests change_requests;
  Attendance attendance;
  QuorumWatch quorum_watch;
  Reaches reaches;
  replica::Replica replica;
  handoff::Handoff handoff;
  transfer::Transfer transfer;
  repair::Repair repair;
  coordinator::Coordinator coordinator;
  recovery::ActorCheck actor_check;
  recovery::ActorWitness actor_witness;
  Instant served_at;  ///< the last request that reads or writes something
  port::PeerRead peer_read;
  bool fenced{};  ///< this node was removed by force

 private:
  void look_around(Instant now, port::Outbox& out);
  void look_later(Instant now, port::Outbox& out);
  void see_to_losses(Instant now, port::Outbox& out);

  port::Ticket look_timer_;
  port::Ticket book_saving_;
  std::uint64_t book_saved_{};
  bool rolled_back_{};  ///< and all partitions are recovering since
  /// How far repair had come, and by which ring, when the recovering partitions were looked at last.
  std::optional<std::pair<std::uint64_t, Epoch>> reviewed_;
};

}  // namespace starling::node
