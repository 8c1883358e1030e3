#pragma once

#include <functional>

#include "backup/core/fate.hpp"
#include "backup/environment.hpp"
#include "starling/atomic.hpp"

namespace starling::backup {

/// Restores an atomic key by compare-and-set. Whatever its fate, the key's later versions exceed the saved one. Calls
/// `done` on the client's thread. If the cluster refuses the receipts, calls `receipts_refused` there and writes the
/// key without them.
///
/// A join replaces a lower version, so it is only for a backup of the same cluster. In an exact restore, an item
/// without a version stands for a key that the backup lacks.
void restore_atomic(const Environment& environment, RestoreRule rule, api::AtomicItem saved,
                    std::function<void(api::Result<Fate>)> done, std::function<void()> receipts_refused = {});

/// Applies a delete that an incremental backup has found. `older` is the key in an older backup of the chain. Removes
/// the key only if nobody has written it since it was restored from there.
void restore_atomic_deletion(const Environment& environment, RestoreRule rule, api::AtomicItem older,
                             std::function<void(api::Result<Fate>)> done);

}  // namespace starling::backup
