#pragma once

#include <cstdint>

#include "causal/object.hpp"
#include "coordinator/write.hpp"

/// The coordinator's rules for the attempts of a retried write.
namespace starling::coordinator {

/// Returns whether some reachable replica of the partition can write a retry record (causal/retry_record.hpp).
bool can_record_retry(PartitionId partition, const View& view, NodeId self);

/// Returns the id that all attempts of the write are stored under, or 0 if another write may have it too.
std::uint64_t single_use_id(const Write& write);

/// Returns whether the key's state proves that no attempt of a retry has been replaced, for when too few replicas
/// remember. `seen` is the client's context, and `reaped_ms` as in storage::WriteMemory.
bool is_unchanged_since_first_attempt(const causal::Object& current, const Write& retry,
                                      const causal::VersionVector& seen, std::uint64_t reaped_ms);

}  // namespace starling::coordinator
