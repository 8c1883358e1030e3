#pragma once

#include <cstdint>
#include <span>

#include "causal/object.hpp"
#include "coordinator/write.hpp"

/// The coordinator's rules for the attempts of a retried write.
namespace starling::coordinator {

/// Returns whether some reachable replica of the partition can write a retry record (causal/retry_record.hpp).
bool can_record_retry(PartitionId partition, const View& view, NodeId self);

/// Returns the id that all attempts of the write are stored under, or 0 if another write may have it too.
std::uint64_t single_use_id(const Write& write);

inline constexpr const char* unverifiable_attempt_message =
    "the replicas that answered cannot tell whether another attempt has been applied, and the key may have changed "
    "since: read it, and send a new write if one is still needed";

/// A replica's answer to the read of a retry.
struct Witness {
  storage::WriteMemory memory;
  causal::VersionVector context;
};

/// Returns whether the witnesses would know of any attempt that was replaced in the last `age_ms`. One that reached a
/// quorum is known to one of any `needed` replicas. Any other is known to a replica that has received all that its
/// replacement covers, or all that the key's context covers of the attempt's actor.
bool would_remember(std::span<const Witness> witnesses, std::uint32_t needed, const causal::Object& current,
                    std::uint64_t age_ms);

/// Returns whether the key's state proves that nothing was written in the `age_ms` before the write arrived. `seen` is
/// the client's context, and `reaped_ms` as in storage::WriteMemory.
bool is_unchanged(const causal::Object& current, const Write& write, std::uint64_t age_ms,
                  const causal::VersionVector& seen, std::uint64_t reaped_ms);

}  // namespace starling::coordinator
