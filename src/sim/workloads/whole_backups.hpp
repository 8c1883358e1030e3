#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "backup/core/key_restore.hpp"
#include "sim/workloads/backup_client.hpp"
#include "sim/world/world.hpp"

/// Backs up and restores a whole cluster through its first host, as `kvcli` does. Each call runs the world to its end.
namespace starling::sim {

using WholeBackup = std::vector<std::shared_ptr<MemoryBackup>>;  ///< by partition

/// Takes an increment if there is a `base`. Calls `between` after each page.
WholeBackup back_up(World& world, const WholeBackup& base = {}, const std::function<void()>& between = {});

/// Restores the keys that `selects`, or else all. Returns the first error, also of closing their history.
api::Result<void> restore_into(World& world, const WholeBackup& saved, backup::RestoreMode mode = {},
                               const std::function<bool(BytesView)>& selects = {});

/// Acts as `kvcli restore --close`.
api::Result<void> close_for_good(World& world);

}  // namespace starling::sim
