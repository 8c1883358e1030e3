#pragma once

#include <filesystem>
#include <memory>

#include "storage/log/files.hpp"

namespace starling::storage::log {

/// Makes the entries of a directory durable.
Result<> sync_directory(const std::filesystem::path& directory);

/// Opens and locks a log's directory, creating it if necessary. Returns `denied` if it is already locked, by
/// this process or another one.
Result<std::unique_ptr<Files>> open_disk_files(const std::filesystem::path& directory);

}  // namespace starling::storage::log
