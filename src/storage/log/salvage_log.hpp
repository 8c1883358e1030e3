#pragma once

#include "storage/log/log_engine.hpp"
#include "storage/salvage.hpp"

namespace starling::storage::log {

/// Rewrites a damaged log in place, keeping every entry that is still readable. No engine may have it open.
///
/// Rows get their full context (row_contexts.hpp), partitions forget what they have seen, and all token ranges are
/// marked as lost. Beyond the index, this needs one segment of memory and about one of disk space, which the reserve
/// provides. After an interruption the next call resumes. Returns `invalid`, and changes nothing, if nothing is
/// damaged.
Result<Salvage> salvage_log(Files& files, const LogEngineOptions& options);

}  // namespace starling::storage::log
