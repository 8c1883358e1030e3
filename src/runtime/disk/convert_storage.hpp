#pragma once

#include <string>

#include "runtime/config/settings.hpp"
#include "storage/conversion/copy_engine.hpp"

namespace starling::runtime {

/// Converts a stopped node's data to the engine `to` and returns a message for the operator. The original is renamed,
/// never deleted. After an interruption at any point the next call resumes.
Result<std::string> convert_storage(const Settings& settings, EngineKind to, const storage::CopyProgress& progress);

}  // namespace starling::runtime
