#pragma once

#include <functional>

#include "backup/core/catalog.hpp"
#include "backup/metadata.hpp"

namespace starling::backup {

/// Reads the keys of a backup with their chunks, and reports damaged files and unreadable values to the observer.
/// Backup, verify and restore all judge a backup through it.
class BackupReader {
 public:
  BackupReader(std::filesystem::path directory, const Metadata& metadata, Observer& observer, Buckets buckets = {},
               std::string prefix = {});

  /// Checks the selected keys of a partition and passes them to `visit`, until that returns false.
  void read(std::uint32_t partition, const std::function<bool(SavedKey)>& visit = {});
  /// Does the same for the atomic keys.
  void read_atomic(const std::function<bool(api::AtomicItem)>& visit = {});
  /// Returns the totals so far. Keys count if they are selected.
  const Counts& counts() const { return counts_; }
  bool damaged() const { return damaged_; }
  /// Returns whether some plain value so far has a deadline.
  bool has_deadlines() const { return has_deadlines_; }

 private:
  std::optional<SavedKey> check(const Record& record);
  /// Reports an undamaged file that is not the one which backup.json names, and returns whether it did.
  bool reject_foreign(std::uint32_t partition);
  void report(const Failure& damage);

  std::filesystem::path directory_;
  const Metadata& metadata_;
  Observer& observer_;
  Buckets buckets_;
  std::string prefix_;
  Catalog catalog_;
  Counts counts_;
  bool damaged_{};
  bool has_deadlines_{};
};

}  // namespace starling::backup
