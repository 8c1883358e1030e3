#pragma once

#include "backup/core/history_closing.hpp"
#include "backup/environment.hpp"

namespace starling::backup {

/// Ends a restore into another cluster. If a partition cannot be closed, the keys are still complete, so that is only
/// noted.
void close_restored(const Environment& environment, std::uint32_t partitions, RestoredHistory& history);

/// Closes the histories of all earlier restores for good.
Outcome<> close_histories(const Environment& environment);

}  // namespace starling::backup
