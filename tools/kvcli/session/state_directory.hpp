#pragma once

#include <filesystem>

namespace starling::cli {

/// Creates and returns starling/ under $XDG_STATE_HOME or ~/.local/state. Returns an empty path without a home.
std::filesystem::path state_directory();

}  // namespace starling::cli
