#pragma once

#include <cerrno>
#include <filesystem>

#include "base/error.hpp"

namespace starling::storage {

/// Returns whether this `errno` says that a path leads to no file.
inline bool means_deleted(int error) { return error == ENOENT || error == ENOTDIR || error == ESTALE; }

/// Returns the error for an open file that has lost its name. The system still accepts writes to it, but the next start
/// would not find them.
inline std::unexpected<Error> file_deleted(const std::filesystem::path& path) {
  return fail(ErrorCode::storage_failed,
              path.native() +
                  " was deleted or replaced while the node was running. If the whole directory is gone, set "
                  "cluster.seeds to the other members, or the node may start as a new, empty cluster");
}

}  // namespace starling::storage
