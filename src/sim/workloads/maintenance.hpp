#pragma once

#include <map>
#include <set>

#include "sim/check/violation.hpp"
#include "sim/monitors/conditions.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// An operator who tries anything, at any node, without waiting for earlier steps to end: stops, emptied and restored
/// disks, joins, leaves, other replica counts and aborts. Only can-stop and the commands' own checks hold it back.
///
/// It declares no loss to the checker, so every majority write must survive. The rule "quorum" demands that each
/// partition keeps a majority at all times, judged by the machines' true state.
class Maintenance {
 public:
  Maintenance(World& world, const Conditions& conditions, std::vector<HostIndex> reserves, Verdict& verdict);

  /// `by_machine`: it also stops and retires whole machines, and regroups.
  void start(Instant until, bool by_machine);
  /// Applies the rule "quorum" to the present.
  void poll();
  /// Call it once the cluster has recovered: every takeover and replica count must have been completed.
  void verify();
  /// Returns a line for each step that was allowed.
  const std::string& log() const { return log_; }
  /// Returns whether it has emptied or restored a disk, which may have had the only copy of an unacknowledged write.
  bool has_replaced_disk() const { return has_replaced_disk_; }

 private:
  struct Snapshot {
    NodeId node;
    DirectoryCopy directory;
  };

  void schedule();
  void act();
  void act_on_machine(HostIndex at, const std::string& machine, const std::vector<HostIndex>& running);
  /// Asks for the hosts by their names, unless they are a `machine`.
  void try_stop(HostIndex at, const std::set<HostIndex>& hosts, const std::string& machine = {});
  void stop(HostIndex host, bool keeps_disk);
  void start_again(HostIndex index, bool keeps_disk);
  void order(HostIndex at, std::string_view method, port::ChangeRequest request);
  const ring::Ring& newest_ring() const;
  void note(std::string_view step);

  World& world_;
  const Conditions& conditions_;
  std::vector<HostIndex> reserves_;
  Verdict& verdict_;
  Random random_;
  Instant until_;
  bool by_machine_{};
  bool has_replaced_disk_{};
  std::set<HostIndex> stopped_;
  std::map<HostIndex, Snapshot> snapshots_;
  std::string log_;
};

}  // namespace starling::sim
