#pragma once

#include <cstdint>
#include <optional>

#include "storage/engine.hpp"
#include "storage/sqlite/reserve_file.hpp"
#include "storage/sqlite/wal.hpp"

namespace starling::storage {

/// Keeps a database usable on a full disk.
///
/// Every change goes through the WAL, so even a delete needs space for the WAL and for the pages that a checkpoint adds
/// to the database. The reserve covers both. On a full disk, ordinary transactions are refused until the disk or the
/// database has free space again. Has no effect if `reserve_bytes` is 0.
class FreeSpace {
 public:
  FreeSpace(Database& database, Wal& log, const SqliteOptions& options);

  /// Admits an ordinary transaction, or returns `disk_full`.
  Result<> may_grow();
  /// Admits a transaction that may use the reserve.
  Result<> use_reserve();
  /// Returns whether the current transaction may use the reserve.
  bool on_reserve() const { return on_reserve_; }
  std::uint64_t reserve_bytes() const { return unit_; }
  /// Reserves the space to checkpoint the current transaction. Call it before the commit.
  Result<> cover_growth();
  /// Records that a transaction failed with `disk_full`.
  void on_full();
  /// Returns `disk_full` while ordinary transactions are refused. Call it between transactions.
  Result<> check();
  Result<> maintain(Engine::Pace pace);

 private:
  std::uint64_t database_bytes() { return pages(count_pages_); }
  std::uint64_t free_bytes() { return pages(count_free_pages_); }
  std::uint64_t file_bytes();
  static std::uint64_t pages(Statement& count);
  Result<> empty_log();
  Error full() const { return database_.error(SQLITE_FULL); }

  Database& database_;
  Wal& log_;
  std::optional<Reserve> reserve_;
  std::uint64_t unit_;  ///< reserved in addition to the pending growth of the database
  Statement count_pages_, count_free_pages_;
  bool on_reserve_{};          ///< for the current transaction
  bool full_{};                ///< as of the last check
  bool check_due_{};           ///< space may have been freed since the last check
  bool tight_{};               ///< the free space allows only a short WAL
  std::uint64_t bytes_max_{};  ///< limits the database on a full disk, to protect the reserve
};

}  // namespace starling::storage
