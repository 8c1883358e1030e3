#pragma once

#include <string>

#include "runtime/config/settings.hpp"
#include "storage/conversion/copy_engine.hpp"

namespace starling::runtime {

/// Moves what a node keeps into the other storage engine, while no process runs on its directory. The files of the
/// engine before stay beside the new ones, under another name. It may be ended at any moment: either engine is in its
/// place then, whole, and the next call goes on. Returns what was done, in a sentence.
Result<std::string> convert_storage(const Settings& settings, EngineKind to, const storage::CopyProgress& progress);

}  // namespace starling::runtime
