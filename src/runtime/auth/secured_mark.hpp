#pragma once

#include "runtime/config/settings.hpp"

/// A file in the data directory that records that the node has run secured. It belongs to neither storage engine, so
/// conversion and salvage keep it.
namespace starling::runtime {

/// Returns the file's path; an empty one for the memory engine, which has no directory.
std::filesystem::path secured_mark(const Settings& settings);
bool is_marked_secured(const Settings& settings);
/// Fails, naming the way out, if the directory is marked and the settings name no cluster key.
Result<> check_secured_mark(const Settings& settings);
/// Creates the mark durably if the settings are those of a secured node.
Result<> set_secured_mark(const Settings& settings);

}  // namespace starling::runtime
