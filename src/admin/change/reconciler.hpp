#pragma once

#include <map>
#include <optional>

#include "admin/change/ring_changes.hpp"
#include "admin/plan/change_checks.hpp"
#include "health/observe/roster.hpp"
#include "port/outbox.hpp"
#include "topology/change_outcome.hpp"
#include "topology/founding.hpp"

namespace starling::admin {

/// Runs a member's reconcile steps (reconcile_plan.hpp), and answers their clients.
class Reconciler {
 public:
  Reconciler(const health::Roster& roster, RingChanges& changes) : roster_(roster), changes_(changes) {}

  void step(port::ClientToken client, const port::ChangeRequest& request, PartitionSize size, const port::View& view,
            port::Outbox& out);
  /// Returns false for the outcome of another kind of order.
  bool on_outcome(const topology::ChangeOutcome& outcome, const port::View& view, port::Outbox& out);
  /// Returns what has blocked the last step, if that was recent.
  std::optional<port::Problem> problem(Epoch epoch, Instant now) const;

 private:
  struct Blocked {
    std::string why;
    Epoch epoch;
    Instant until;
  };

  const health::Roster& roster_;
  RingChanges& changes_;
  std::map<port::ClientToken, port::ReconcileReply> ordered_;  ///< the replies for when their changes have begun
  std::optional<Blocked> blocked_;
};

/// Returns the peer addresses with which to found a cluster of the wanted nodes. Fails unless these include this node,
/// and are all in no cluster.
Result<std::vector<Address>> founding_peers(const topology::Founding& founding, const wire::MemberUpdate& self,
                                            const port::ChangeRequest& request, Instant now);

}  // namespace starling::admin
