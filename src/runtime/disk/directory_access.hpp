#pragma once

#include <filesystem>

#include "base/error.hpp"

namespace starling::runtime {

/// Checks that this process can create or write the directory and its files. An error names the path, its owner and the
/// user of the process.
Result<> check_rights(const std::filesystem::path& directory);

}  // namespace starling::runtime
