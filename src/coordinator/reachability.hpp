#pragma once

#include <cstdint>

#include "base/error.hpp"
#include "coordinator/quorum.hpp"
#include "coordinator/replica_set.hpp"
#include "coordinator/step.hpp"

namespace starling::coordinator {

/// Their places, a bit for each.
std::uint32_t reachable_places(const ReplicaSet& replicas, const Step& step);

/// No replica is bothered with a request that too few could answer: `unavailable`, nothing has happened.
Result<void> enough_reachable(const ReplicaSet& replicas, const Quorum& quorum, const Step& step);

/// Returns whether the partition's new replica has only just joined, so that a write which needs it should wait.
bool awaits_joiner(PartitionId partition, const Step& step);

/// The refusal of a write that has waited in vain for that replica, or for others to adopt a ring.
Error ring_unsettled();

}  // namespace starling::coordinator
