#pragma once

#include "backup/core/fate.hpp"
#include "backup/core/foreign_dots.hpp"
#include "backup/core/large_restore.hpp"

namespace starling::backup {

/// Restores one key: first the chunks of its large values, then its state. Stopping at any point leaves every value
/// readable, and repeating it changes nothing. `cluster` and `source` must live until `done` is called.
void restore_key(Cluster& cluster, const RecordSource& source, SavedKey saved, RestoreRule rule,
                 std::function<void(api::Result<Fate>)> done, Origin origin = {});

/// Applies a delete that an incremental backup has found. `older` is the key's record in an older backup of the chain.
/// Removes exactly the values of that record, so later writes stay.
void restore_deletion(Cluster& cluster, SavedKey older, RestoreRule rule, std::function<void(api::Result<Fate>)> done,
                      Origin origin = {});

}  // namespace starling::backup
