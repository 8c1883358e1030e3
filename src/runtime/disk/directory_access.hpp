#pragma once

#include <filesystem>

#include "base/error.hpp"

namespace starling::runtime {

/// Checks that this process can create or write the directory and its files. An error names the path, its owner and the
/// user of the process.
Result<> check_rights(const std::filesystem::path& directory);

/// Fails if `path` belongs to another user, who could not open a copy that this process makes.
Result<> check_owner(const std::filesystem::path& path);

/// Removes the permissions of group and others from the node's files, which older releases created readable by all.
/// Does the same for the directory, unless it holds anything else. Best effort.
void tighten_permissions(const std::filesystem::path& directory);

}  // namespace starling::runtime
