#pragma once

#include <functional>
#include <unordered_set>

#include "backup/chain.hpp"
#include "backup/core/catalog.hpp"
#include "backup/selection.hpp"

namespace starling::backup {

/// Reads the keys of a backup with their chunks, and reports damaged files and unreadable values to the observer.
/// Backup, verify and restore all judge a backup through it. Of a chain it yields the current record of each key.
/// Without a private key it checks only the checksums of an encrypted backup; with the public keys it also counts.
class BackupReader {
 public:
  /// Takes the selected keys. Returning false skips the rest of a file.
  struct Visitor {
    std::function<bool(SavedKey)> plain;  ///< also takes the items
    std::function<bool(api::AtomicItem)> atomic;
    /// These take the older records of the keys that a later backup of the chain has found deleted.
    std::function<bool(SavedKey)> deleted_plain;
    std::function<bool(api::AtomicItem)> deleted_atomic;
    /// Takes the clock of a partition in the newest backup.
    std::function<void(std::uint32_t, causal::VersionVector)> clock;
    /// For an archive, take the number of each partition before its records, each key that is announced before its
    /// chunks, and each chunk. An announced key has no locations of chunks.
    std::function<bool(std::uint32_t)> partition;
    std::function<bool(SavedKey)> announced;
    std::function<bool(const Record&)> chunk;
  };

  BackupReader(Chain chain, Observer& observer, Selection selection = {}, Visitor visitor = {});
  BackupReader(const BackupReader&) = delete;

  /// Reads all files, for as long as `continues` returns true, and shows its progress.
  void read_all(const std::function<bool()>& continues);
  /// Checks and visits the keys in the files of a partition.
  void read(std::uint32_t partition);
  /// Does the same for the full backup's file of atomic keys, which must exist.
  void read_atomic();
  /// Checks and visits the next record of a file. Returns false if the visitor does.
  bool visit_record(const Record& record, Location location);
  /// Counts a file of so many bytes that `checker` has visited, in place of reading it.
  void add_checked(const BackupReader& checker, std::uint64_t bytes);
  /// Returns the newest manifest. That of an archive is finished once read_all() has reached its proper end.
  const Metadata& metadata() const { return chain_.front().metadata; }
  /// Returns the totals so far. Keys count if they are selected.
  const Counts& counts() const { return counts_; }
  /// Returns whether the totals of all files are those in backup.json, as far as a selection or a chain can tell.
  bool matches_metadata() const;
  bool damaged() const { return faults_ > 0; }
  std::uint64_t faults() const { return faults_; }
  /// Returns whether some plain value so far has a deadline.
  bool has_deadlines() const { return has_deadlines_; }
  /// Returns whether some value so far is compressed.
  bool has_compressed() const { return has_compressed_; }

 private:
  /// Returns whether a key's record at this depth of the chain counts.
  bool is_current(BytesView key, std::size_t depth);
  /// Returns whether the chain proves that a key is gone whose record is not current.
  bool is_deleted(BytesView key, bool atomic);
  void read_file(std::size_t depth, std::uint32_t partition);
  bool visit_plain(const Record& record, std::size_t depth);
  bool visit_announced(const Record& record);
  bool visit_atomic(const Record& record, std::size_t depth);
  /// Reports an undamaged file that is not the one which backup.json names, and returns whether it did.
  bool reject_foreign(const ChainLink& link, std::uint32_t partition);
  void report(const Failure& damage);
  void show_progress(std::uint64_t bytes_of_file) const;
  std::uint64_t total_bytes() const;

  Chain chain_;
  Observer& observer_;
  Selection selection_;
  Visitor visitor_;
  IndexCursor index_{RowIndex()};
  std::optional<std::uint32_t> indexed_;  ///< the partition of `index_`
  bool index_damaged_{};
  std::unordered_set<std::uint64_t> changed_atomic_;  ///< the tokens of the current records in incremental backups
  Catalog catalog_;
  Counts counts_;
  bool shows_progress_{};
  std::uint64_t faults_{};
  bool has_deadlines_{};
  bool has_compressed_{};
};

}  // namespace starling::backup
