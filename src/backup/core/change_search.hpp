#pragma once

#include <vector>

#include "backup/core/row_index.hpp"

namespace starling::backup {

/// Decides which token ranges of a partition an incremental backup reads, and builds its index.
///
/// A range is left out only if its Merkle leaf, on every replica read, has the sum of the saved rows. A scan of these
/// replicas would then return the saved values. That needs neither tombstones nor clocks, and no replica needs to know
/// of the earlier backup.
///
/// The first pass reads the rows that replicas remember as changed, and the second the leaves that still differ.
/// Each batch lies in one window of the base.
class ChangeSearch {
 public:
  /// `base`: the index of the whole chain. If a replica has no summary, the whole partition is read.
  ChangeSearch(IndexCursor base, const std::vector<Bytes>& summaries);

  /// Returns the ranges to read next; none at the end. No token is in two of them.
  const format::ScanRanges& batch() const { return batch_; }
  /// Returns whether a row of the batch differs from the base, and so has to be saved.
  bool is_changed(const RowIndex::Row& row) const;
  /// Records a row of the batch. Call once for each, in order.
  void add(const RowIndex::Row& row);
  /// Drops the base's rows in the batch that were not found unchanged, and moves to the next batch.
  void finish_batch();
  /// Returns the differences that no later row can precede, if there are at least `entries_min`.
  std::optional<RowIndex> take_part(std::size_t entries_min);
  /// Returns the remaining differences from the base, at the end.
  RowIndex take_index();

 private:
  /// Subtracts saved rows from each replica's leaves.
  void subtract(std::span<const RowIndex::Row> rows);
  format::ScanRanges recent_changes();
  format::ScanRanges differing_leaves() const;
  void next_batch();
  /// Drops the base's rows in the batch from `settled_` through this token, unless they were found unchanged.
  void drop_missing(Token last);

  IndexCursor base_;
  RowIndex index_;
  std::vector<format::PartitionSummary> replicas_;  ///< with the saved rows subtracted; none in the last pass
  format::ScanRanges pass_;
  std::size_t next_{};  ///< in `pass_`
  format::ScanRanges batch_;
  std::vector<std::uint64_t> unchanged_;  ///< tokens of the batch
  Token reached_{};                       ///< this pass has no more rows below it
  Token settled_{};                       ///< the base's rows below it are kept or dropped
};

}  // namespace starling::backup
