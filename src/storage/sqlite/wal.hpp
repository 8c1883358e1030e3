#pragma once

#include <cstdint>
#include <optional>

#include "storage/engine.hpp"
#include "storage/sqlite/checkpointer.hpp"
#include "storage/sqlite/commit_counter.hpp"
#include "storage/sqlite/database.hpp"
#include "storage/sqlite/state_table.hpp"

namespace starling::storage {

/// Checkpoints the write-ahead log between transactions, in the background if there is a second connection. The
/// constructor's arguments must outlive it.
class Wal {
 public:
  Wal(Database& database, StateTable& states, CommitCounter& counter, const SqliteOptions& options);
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;
  ~Wal();

  /// Opens the background connection.
  Result<> open(const SqliteOptions& options);

  /// Starts or finishes a checkpoint if one is due.
  Result<> maintain(Engine::Pace pace);
  /// Checkpoints and truncates the whole WAL. Blocks the writer.
  Result<> empty();

  /// Returns the bytes that await a checkpoint. The WAL file is reused and may be larger.
  std::uint64_t bytes() const { return pages_ * page_bytes; }
  std::uint64_t checkpoints() const { return checkpoints_; }

 private:
  static int on_commit(void* self, sqlite3*, const char*, int pages);
  Result<> end_pass();
  Result<> fold_states();
  Result<> checkpoint(int mode);
  Result<> checkpoint_in_background();

  Database& database_;
  StateTable& states_;
  CommitCounter& counter_;
  std::optional<Checkpointer> beside_;
  std::uint64_t begin_pages_;  ///< WAL size at which a checkpoint starts
  std::uint64_t pages_{};
  bool untruncated_{};  ///< the last checkpoint has left the file at its size
  bool committed_{};    ///< true after the first commit
  std::uint64_t checkpoints_{};
};

}  // namespace starling::storage
