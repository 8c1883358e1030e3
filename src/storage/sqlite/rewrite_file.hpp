#pragma once

#include <memory>

#include "storage/sqlite/sqlite_engine.hpp"

namespace starling::storage {

/// Follows the file's name in that of an unfinished copy.
inline constexpr const char* rewriting_suffix = ".rewriting";

/// Replaces the engine's file with a copy if SqliteEngine::needs_rewrite(), and returns the engine to go on with.
/// Keeps the old file if the disk has no space for the copy, or making it fails.
Result<std::unique_ptr<SqliteEngine>> rewrite_file(std::unique_ptr<SqliteEngine> engine, const SqliteOptions& options);

}  // namespace starling::storage
