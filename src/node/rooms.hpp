#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "health/observe/disk_watch.hpp"
#include "health/observe/request_failures.hpp"
#include "membership/membership.hpp"
#include "node/cluster.hpp"
#include "node/former_member.hpp"
#include "node/memory_of_cluster.hpp"
#include "node/node.hpp"
#include "node/start.hpp"
#include "recovery/boot_id_check.hpp"
#include "recovery/recovering.hpp"
#include "topology/founding.hpp"
#include "topology/register.hpp"

namespace starling::node {

/// The rooms of one node, and the life they share: waiting for a ring, confirming the actors,
/// ready, stopping, halted. A node answers other nodes' reads and merges as soon as it has a ring,
/// clients and forwarded writes only while it is ready.
struct Rooms {
  enum class Life : std::uint8_t { waiting, confirming, ready, stopping, halted };

  Rooms(Config configured, storage::BootRecord booted, Random chance, port::SecretSource source);

  /// What follows from the step that has just been made: a cluster was founded, the actors are
  /// confirmed, a member was lost, the last work before a stop is done.
  void after_step(std::size_t effects_before, Instant now, port::Outbox& out);
  /// The part of that which can follow from a routine step (events.hpp): hints, and failures that the status tells.
  void see_to_requests(std::size_t effects_before, Instant now, port::Outbox& out);
  void update_time(Instant now, port::Outbox& out) {
    if (cluster && !cluster->clock.is_current(wall)) cluster->clock.update(wall, cluster->view(now), out);
  }
  void stop(Instant now, port::Outbox& out);
  void halt(std::string why, port::Outbox& out);
  void on_life_call(Address from, const wire::BootIdQuery& call, Instant now, port::Outbox& out);
  void on_node_timer(port::Ticket ticket, Instant now, port::Outbox& out);
  void on_node_stored(port::Ticket ticket, Result<storage::Answer>& answer, Instant now, port::Outbox& out);
  /// Why clients are not served, for them to read; empty when they are.
  std::string waiting() const;

  const ring::Ring* ring() const { return cluster ? &cluster->ring() : nullptr; }
  /// Also returns the directory's ring while the node is still confirming its identity.
  const ring::Ring* stored_ring() const { return cluster || !memory.ring ? ring() : &*memory.ring; }

  Config config;
  Instant started;
  WallTime wall;
  storage::BootRecord boot;
  Random random;
  port::SecretSource secrets;
  MemoryOfCluster memory;
  Life life{Life::waiting};
  port::Tickets tickets{port::Room::node};
  Start start;
  topology::Founding founding;
  topology::Register votes;
  membership::Membership membership;
  recovery::BootIdCheck boot_id_check;
  recovery::Recovering recovering;
  health::DiskWatch disk;
  health::RequestFailures troubles;
  FormerMember stranger;
  std::optional<Cluster> cluster;  ///< once there is a ring

 private:
  /// Returns why this node cannot take part in every quorum, or an empty string.
  std::string_view limitation() const;
  bool heed_effects(std::size_t effects_before, Instant now, port::Outbox& out);
  void finish_stop(Instant now, port::Outbox& out);

  port::Ticket stop_timer_;
  Instant stop_deadline_;
};

}  // namespace starling::node
