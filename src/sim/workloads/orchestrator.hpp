#pragma once

#include <map>
#include <set>
#include <string>

#include "sim/world/world.hpp"

namespace starling::sim {

/// Does what Kubernetes does with the chart. It keeps the wanted hosts running, and repeats the reconcile step. A host
/// that is no longer wanted takes the step at its own node, and stops once that has handed over its data.
class Orchestrator {
 public:
  /// All hosts must be out of service. A surplus host is killed after `grace`.
  Orchestrator(World& world, Duration grace);

  void want(std::set<HostIndex> hosts);
  const std::set<HostIndex>& wanted() const { return wanted_; }
  /// If the cluster says that it is degraded, starts the hosts that it names, with all the time that they need.
  void follow_advice();
  /// Returns the last answer of a member to a step for the present wanted hosts.
  const port::ReconcileReply& last_reply() const { return last_; }
  /// Returns whether it was "reconciled", and no surplus host runs.
  bool is_done() const;

 private:
  void tick();
  void step_at(HostIndex host);
  void on_reply(HostIndex host, const port::ReconcileReply& reply);
  void stop(HostIndex host);

  World& world_;
  Random random_;
  Duration grace_;
  std::set<HostIndex> wanted_;
  std::map<HostIndex, Instant> terminating_;  ///< since when
  std::uint64_t generation_{};                ///< of `wanted_`
  port::ReconcileReply last_;
};

}  // namespace starling::sim
