#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "admin/change/reconciler.hpp"
#include "admin/change/ring_changes.hpp"
#include "admin/plan/change_checks.hpp"
#include "admin/policy/policy_age.hpp"
#include "health/observe/roster.hpp"
#include "port/client.hpp"
#include "topology/change_tickets.hpp"
#include "topology/new_lineage.hpp"

namespace starling::admin {

/// What operators ask of the ring: finds the nodes that they name, tells what a change would move, has
/// it begun, and answers when that is decided. A node that is to join and has not been heard of is
/// invited first. How much moves is an estimate, from what this node's own partitions take.
class ChangeRequests {
 public:
  ChangeRequests(const health::Roster& roster, RingChanges& changes, topology::Register& votes,
                 topology::NewLineage& new_lineage, health::Reaches& reaches, PolicyAge& policy_age)
      : roster_(roster),
        changes_(changes),
        votes_(votes),
        new_lineage_(new_lineage),
        reaches_(reaches),
        policy_age_(policy_age) {}

  void on_client(port::ClientToken client, port::ChangeRequest request, const port::View& view, port::Outbox& out);
  /// A node asks to join: it may be one that was invited.
  void on_join_ask(const port::View& view, port::Outbox& out);
  void on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out);
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const port::View& view, port::Outbox& out);
  void after_step(const port::View& view, port::Outbox& out);
  /// Refuses the changes that have not begun. Their clients would otherwise be left in doubt by the node's exit.
  void on_stop(port::Outbox& out);

  const Reconciler& reconciler() const { return reconciler_; }

 private:
  struct Asked {
    port::ClientToken client;
    port::ChangeRequest request;
    Instant deadline;
    Instant received{};
    std::vector<std::string> warnings{};  ///< about the machines that it names
  };
  /// The parts of a reply that are known only before its change begins.
  struct Ordered {
    std::vector<std::string> warnings;
    std::vector<wire::JoinAsk> joiners;  ///< they stop asking before gossip has their names
  };

  void begin(Asked asked, const port::View& view, port::Outbox& out);
  void force(const Asked& asked, const port::View& view, port::Outbox& out) const;
  /// False while an invited node has not asked yet.
  bool attend(const Asked& asked, const port::View& view, port::Outbox& out);
  void dry_run(const Asked& asked, const topology::Intent& intent, const port::View& view, port::Outbox& out) const;
  ChangeCheck check_of(const topology::Intent& intent) const {
    return {roster_, intent, partition_size(), ". --skip-checks begins the change anyway"};
  }
  PartitionSize partition_size() const { return {partition_bytes_.value_or(0), partition_keys_}; }
  void invite(const port::View& view, port::Outbox& out);

  const health::Roster& roster_;
  RingChanges& changes_;
  topology::Register& votes_;
  topology::NewLineage& new_lineage_;
  health::Reaches& reaches_;
  PolicyAge& policy_age_;
  Reconciler reconciler_{roster_, changes_};
  std::map<port::Ticket, Asked> measured_;        ///< requests that wait for storage to say how much there is
  std::map<port::Ticket, Asked> surveyed_;        ///< and then for the members' reports
  std::optional<std::uint64_t> partition_bytes_;  ///< when it was asked last
  std::uint64_t partition_keys_{};
  std::map<port::ClientToken, Ordered> ordered_;
  std::vector<Asked> invited_;  ///< requests that wait for a node to answer its invitation
  bool stopping_{};
  port::Ticket timer_;
  topology::ChangeTickets tickets_{topology::ChangeTickets::Owner::requests};
};

}  // namespace starling::admin
