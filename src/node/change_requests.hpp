#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/safety/change_checks.hpp"
#include "node/ring_changes.hpp"
#include "port/client.hpp"
#include "topology/change_tickets.hpp"

namespace starling::node {

/// What operators ask of the ring: finds the nodes that they name, tells what a change would move, has
/// it begun, and answers when that is decided. A node that is to join and has not been heard of is
/// invited first. How much moves is an estimate, from what this node's own partitions take.
class ChangeRequests {
 public:
  void on_client(Cluster& cluster, port::ClientToken client, port::ChangeRequest request, Instant now,
                 port::Outbox& out);
  /// A node asks to join: it may be one that was invited.
  void on_join_ask(Cluster& cluster, Instant now, port::Outbox& out);
  void on_timer(Cluster& cluster, port::Ticket ticket, Instant now, port::Outbox& out);
  void on_stored(Cluster& cluster, port::Ticket ticket, const Result<storage::Answer>& answer, Instant now,
                 port::Outbox& out);
  void after_step(Cluster& cluster, Instant now, port::Outbox& out);

 private:
  struct Asked {
    port::ClientToken client;
    port::ChangeRequest request;
    Instant deadline;
    Instant received{};
  };

  void begin(Cluster& cluster, Asked asked, Instant now, port::Outbox& out);
  void force(Cluster& cluster, const Asked& asked, Instant now, port::Outbox& out) const;
  /// False while an invited node has not asked yet.
  bool attend(Cluster& cluster, const Asked& asked, Instant now, port::Outbox& out);
  void dry_run(const Cluster& cluster, const Asked& asked, const topology::Intent& intent, Instant now,
               port::Outbox& out) const;
  ChangeCheck check_of(const Cluster& cluster, const topology::Intent& intent) const {
    return {cluster, intent, partition_size()};
  }
  PartitionSize partition_size() const { return {partition_bytes_.value_or(0), partition_keys_}; }
  void invite(Cluster& cluster, Instant now, port::Outbox& out);

  std::map<port::Ticket, Asked> measured_;        ///< requests that wait for storage to say how much there is
  std::optional<std::uint64_t> partition_bytes_;  ///< when it was asked last
  std::uint64_t partition_keys_{};
  std::map<port::ClientToken, std::vector<std::string>> warnings_;  ///< that come with the answer
  std::vector<Asked> invited_;  ///< requests that wait for a node to answer its invitation
  port::Ticket timer_;
  topology::ChangeTickets tickets_{topology::ChangeTickets::Owner::requests};
};

}  // namespace starling::node
