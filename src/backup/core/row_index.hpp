#pragma once

#include <optional>
#include <span>
#include <vector>

#include "backup/core/records.hpp"
#include "ring/backup_formats.hpp"

namespace starling::backup {

/// Lists the live rows that a backup found in a partition, internal ones included. The index of an incremental backup
/// has only the differences from its base, until inherit() has added the indexes of the whole chain.
struct RowIndex {
  struct Row {
    std::uint64_t token{};
    std::uint64_t sum{};  ///< see ring/backup_formats.hpp
    std::size_t depth{};  ///< the row's record is so many backups back in the chain
  };
  std::vector<Row> rows;               ///< ordered by token
  std::vector<std::uint64_t> dropped;  ///< ordered; the rows of older backups with these tokens no longer count

  /// Adds the rows that still count of the next older backup, which is `depth` backups back.
  void inherit(RowIndex older, std::size_t depth);
  std::span<const Row> within(ring::ScanRange range) const;
  /// Returns whether the key's record in the backup at this depth is its current one.
  bool is_current(BytesView key, std::size_t depth) const;
};

/// Returns the last record of a partition. It ends with `index_trailer_bytes`, so that it can be read alone.
Record index_record(const RowIndex& index);
/// The length and the checksum of the bytes before them.
inline constexpr std::size_t index_trailer_bytes = 16;
bool is_index(const Record& record);
/// Returns the index in such a record's state, or nothing if it is damaged.
std::optional<RowIndex> decode_index(BytesView state);

}  // namespace starling::backup
