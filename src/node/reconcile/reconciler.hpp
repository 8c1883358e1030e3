#pragma once

#include <map>
#include <optional>

#include "node/safety/change_checks.hpp"
#include "port/outbox.hpp"
#include "topology/change_outcome.hpp"

namespace starling::node {

struct Rooms;

/// Runs a member's reconcile steps (plan.hpp), and answers their clients.
class Reconciler {
 public:
  void step(Cluster& cluster, port::ClientToken client, const port::ChangeRequest& request, PartitionSize size,
            Instant now, port::Outbox& out);
  /// Returns false for the outcome of another kind of order.
  bool on_outcome(const Cluster& cluster, const topology::ChangeOutcome& outcome, Instant now, port::Outbox& out);
  /// Returns what has blocked the last step, if that was recent.
  std::optional<port::Problem> problem(Epoch epoch, Instant now) const;

 private:
  struct Blocked {
    std::string why;
    Epoch epoch;
    Instant until;
  };

  std::map<port::ClientToken, port::ReconcileReply> ordered_;  ///< the replies for when their changes have begun
  std::optional<Blocked> blocked_;
};

/// Takes the step of a node that is no serving member. At most it founds the cluster.
port::ReconcileReply reconcile_outside(Rooms& rooms, const port::ChangeRequest& request, Instant now,
                                       port::Outbox& out);

}  // namespace starling::node
