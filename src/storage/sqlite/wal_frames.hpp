#pragma once

#include <functional>

#include "base/bytes.hpp"
#include "storage/sqlite/database.hpp"

/// Reads the frames of the WAL file, in the format of section 4 of SQLite's "Database File Format".
namespace starling::storage {

inline constexpr std::size_t wal_frame_header_bytes = 24;

/// Returns whether the WAL goes on after the last commit that SQLite has replayed, with frames that may be those of a
/// commit that was once whole, and whether `matters` holds for one of their pages.
///
/// A process that is killed between two writes leaves intact frames and no end of a commit, which does not count.
bool has_damaged_commit(const Database& database, const std::function<bool(BytesView page)>& matters);

}  // namespace starling::storage
