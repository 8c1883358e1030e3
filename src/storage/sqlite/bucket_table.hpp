#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "storage/bucket_index.hpp"
#include "storage/sqlite/database.hpp"
#include "storage/sqlite/row_table.hpp"

namespace starling::storage {

/// Keeps a BucketIndex durable in the table `bucket_log`: a snapshot, then the changes of each commit. That writes one
/// page per commit, where an SQL index would write one per new key.
///
/// An empty or missing table means that the index has to be rebuilt from the rows. Triggers empty it when a program
/// that does not maintain it, such as an older release, changes a row.
class BucketTable {
 public:
  /// Loads or rebuilds the index. Only index() reports a failure, so that a damaged file can be opened for salvage.
  BucketTable(Database& database, RowTable& rows);

  Result<const BucketIndex*> index() const;

  /// Notes the change of a row in the open transaction. An absent row has zero totals.
  void change(Token token, BytesView key, const RowTotals& before, const RowTotals& after);
  /// Writes the noted changes before a commit. Empties the table instead if it must not grow.
  Result<> save(bool may_grow);
  /// Drops the names of empty key spaces from the table, in the open transaction.
  Result<> drop_history();
  void on_commit();
  void on_rollback();

 private:
  struct Change {
    RowTotals totals;
    std::vector<std::uint32_t> marked, unmarked;  ///< cells
  };

  Result<> load();
  Result<> rebuild();
  void apply(BucketIndex::Id id, const Change& change);
  Result<> keep_occupied_cells(BytesView prefix, Change& change);
  Result<> write_snapshot();
  Result<> append(BytesView record);
  Result<> clear();

  Database& database_;
  RowTable& rows_;
  std::optional<Statement> append_;
  BucketIndex index_;
  Result<> loaded_;
  std::map<BucketIndex::Id, Change> changes_;
  std::map<Bytes, RowTotals> collection_changes_;  ///< stored like key spaces, under their collection prefixes
  std::uint64_t bytes_{};                          ///< in the table; 0 if it is empty
  std::uint64_t committed_bytes_{};                ///< the same before the open transaction
  std::uint64_t snapshot_bytes_{};
  std::uint32_t commits_to_next_snapshot_{};  ///< at least; one that does not fit must not fail every commit
};

}  // namespace starling::storage
