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

inline constexpr const char* unknown_secret_message =
    "this node does not know the context, and reaches too few members to learn of a new secret";
/// Opens a client's context. A node in a minority cannot call it bad, because the others may have replaced the secret.
Result<causal::VersionVector> open_context(Token key, BytesView context, const Step& step);
/// Returns whether contexts and siblings may hold the ids of replaced writes.
bool names_replaced(const Step& step);
/// Returns the context with which a write replaces all that `read` holds.
Bytes seal_context(Token key, const causal::Object& read, const Step& step);

/// The refusal of a write that has waited in vain for that replica, or for others to adopt a ring.
Error ring_unsettled();

}  // namespace starling::coordinator
