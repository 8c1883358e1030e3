#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "base/error.hpp"
#include "storage/commands.hpp"

namespace starling::storage {

/// Puts with their indexes in the batch.
using UnsyncedPuts = std::vector<std::pair<std::size_t, UnsyncedPut>>;

/// Returns the puts of an unsynced batch that may be replicated already. Requires `Sending::before_sync`.
///
/// These are the first put of each partition. So other replicas know at most one dot of an actor that its disk lacks,
/// and a higher counter still shows a directory that was rolled back. Chunks are left out: their transfer is
/// limited by its rate, and not by the latency of one sync.
UnsyncedPuts unsynced_puts(std::span<const Command> commands, std::span<const Result<Answer>> answers);

}  // namespace starling::storage
