#pragma once

#include <optional>
#include <vector>

#include "sim/model/fault_spec.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// A cluster of fewer has no majority without one of its nodes.
inline constexpr std::size_t can_miss_one = 3;

/// Whom faults may happen to.
struct Terrain {
  std::size_t hosts{};                ///< that make up the cluster
  HostIndex spare{};                  ///< a machine outside of it, for a copy of a node's directory
  HostIndex forgetful{};              ///< only this one may lose what it has acknowledged: a majority remembers
  std::vector<HostIndex> reserves{};  ///< machines that may join; none: nobody asks for another ring
  std::vector<HostIndex> leavers{};   ///< those that may leave
  bool loses_state{};                 ///< the forgetful one does for certain
  bool changes_replica_count{};
  std::size_t machines{};  ///< as in WorldConfig, if they are to fail as a whole
  bool keeps_state{};      ///< not even the forgetful one loses anything
};

/// Faults for so long from then on, in the order in which they begin. Each seed leaves most kinds
/// out, so that those it has come thick and together (swarm testing: Groce et al., ISSTA 2012).
std::vector<Fault> draw_faults(Random& random, const Terrain& terrain, Instant from, Duration length);

/// Builds the fault for a workload that begins at `from`. Returns nothing if its kind, host or choices are impossible.
std::optional<Fault> build_fault(const FaultSpec& spec, const Terrain& terrain, Instant from);

/// Everything that a fault may have left behind is put right, and each node in service runs.
void end_faults(World& world);

}  // namespace starling::sim
