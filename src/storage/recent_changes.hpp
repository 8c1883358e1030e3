#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "format/backup_formats.hpp"

namespace starling::storage {

/// Remembers the rows of a partition that changed last, so that an incremental backup need not read whole Merkle leaves
/// to find them. It is a cache, in memory only: a forgotten change costs time, and is still found.
class RecentChanges {
 public:
  /// Records a row's new sum. `live`: the values in the partition, of which it keeps about one in sixteen.
  void add(Token token, std::uint64_t sum, std::uint64_t live);
  /// Prefetches the memory that add() changes.
  void expect(Token token) const;
  std::vector<format::RecentChange> list() const;

 private:
  /// The newest change comes first. A row takes one entry, however often it is written.
  using Group = std::array<format::RecentChange, 4>;

  void insert(format::RecentChange change);

  std::vector<Group> groups_;  ///< none, or a power of two
};

}  // namespace starling::storage
