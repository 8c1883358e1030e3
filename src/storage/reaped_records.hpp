#pragma once

#include <span>

#include "storage/changes/change_tracker.hpp"
#include "storage/engine.hpp"

/// Keeps a ChangeTracker's bounds in a record for each partition, and its reaped_ms() in another.
namespace starling::storage {

/// `partitions` must be all that the shard has.
Result<> load_reaped(Engine& engine, std::span<const ChangeTracker::Partition> partitions, ChangeTracker& tracker);
/// Writes what has risen, in the current transaction.
Result<> save_reaped(Engine& engine, ChangeTracker& tracker);

}  // namespace starling::storage
