#pragma once

#include <optional>

#include "sim/check/violation.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

struct ErasurePlan {
  bool is_ordered{};  ///< by an operator; otherwise the nodes get a bound of some minutes
  int faults{};       ///< crashes, power cuts and full disks, most of them while a node rewrites its files
};

/// The rule "erased". Clients write marked values and key names of every kind, and remove them. No member's files may
/// have one once the status says that its time is erased, not even after a power cut. The status must say so in time,
/// and the data that was not removed must remain. The world must have recovered from its faults.
/// `has_lost_data`: as for check_young_size().
std::optional<Violation> check_erasure(World& world, ErasurePlan plan, bool has_lost_data, Coverage& coverage);

}  // namespace starling::sim
