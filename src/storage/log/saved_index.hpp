#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "storage/log/index.hpp"
#include "storage/log/log.hpp"

namespace starling::storage::log {

using Indexes = std::map<TableId, Index>;

/// Writes the indexes into a file, so that a start reads only what was written to the log since then.
///
/// In steps, between which the log and the indexes go on: an entry may be saved at a place that it got after the first
/// step, or one that it has left. Either way a start reads all that came after the first step, and the last word
/// counts.
class IndexWriter {
 public:
  /// Of a log without a transaction.
  static Result<IndexWriter> begin(Files& files, Log& log);

  /// So many slots more. True when all are saved; the files before this one are gone then.
  Result<bool> step(const Indexes& indexes, std::size_t slots);
  std::uint64_t saved_slots() const { return saved_slots_; }
  /// The file goes.
  Result<> give_up();

 private:
  IndexWriter(Files& files, Log& log, std::uint32_t number) : files_(&files), log_(&log), number_(number) {}
  Result<> write(Bytes frame);
  Result<> finish();
  Result<> replace_older();

  Files* files_;
  Log* log_;
  std::uint32_t number_;
  std::unique_ptr<File> file_;
  std::uint64_t end_{};
  std::uint64_t synced_{};
  std::uint64_t last_checksum_{};
  std::uint64_t saved_slots_{};
  TableId table_;               ///< where it has got to
  std::optional<SlotId> next_;  ///< of that table; nothing: all of it is saved
};

struct SavedIndex {
  Indexes indexes;
  std::uint64_t live_bytes{};  ///< of the entries in them
  LogStart start;
};

/// The newest one that is whole, and is one of this log.
Result<std::optional<SavedIndex>> load_index(Files& files);

}  // namespace starling::storage::log
