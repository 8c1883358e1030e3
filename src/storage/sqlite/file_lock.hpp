#pragma once

#include <filesystem>
#include <optional>

#include "storage/descriptor.hpp"

namespace starling::storage {

/// The name of the file that is locked for a database, behind that of the database.
inline constexpr const char* lock_suffix = "-lock";

/// That a database is ours alone in this process, until it is destroyed: SQLite's own lock keeps other processes out,
/// and lets everybody in who is in this one.
///
/// An advisory flock(2) of a file that is there for nothing else. On NFS it is a lock of the same kind as SQLite's, so
/// on the database itself the two would keep each other out; and a process that closes any descriptor of the database
/// gives up SQLite's lock for the whole process.
class FileLock {
 public:
  FileLock() = default;
  /// Creates the file where it is missing. Nothing if another holder has it. Where it cannot be opened, or the file
  /// system knows no such locks, nothing is locked: SQLite's lock still is.
  static std::optional<FileLock> take(const std::filesystem::path& file);

 private:
  Descriptor file_;
};

}  // namespace starling::storage
