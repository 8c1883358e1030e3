#pragma once

#include <filesystem>
#include <string>

#include "storage/reserve.hpp"

namespace starling::storage {

/// Opens a reserve through the SQLite VFS named `vfs`, or the default one. If the file cannot be created, the reserve
/// is empty and tries again when it grows.
Reserve open_sqlite_reserve(const std::filesystem::path& file, const std::string& vfs);

}  // namespace starling::storage
