#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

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

  /// So many slots more. Once all are saved, a piece of the files before this one goes. True when these are gone.
  Result<bool> step(const Indexes& indexes, std::size_t slots);
  std::uint64_t saved_slots() const { return saved_slots_; }
  /// Ends at once, and leaves one index: the file goes unless it is whole.
  Result<> give_up();

 private:
  IndexWriter(Files& files, Log& log, std::vector<std::uint32_t> older);
  Result<> write(Bytes frame);
  Result<> finish();
  Result<> shorten_older();

  Files* files_;
  Log* log_;
  std::vector<std::uint32_t> older_;  ///< the numbers of the files before this one, the newest first
  std::uint32_t number_;
  bool is_whole_{};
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
  std::uint64_t live_bytes{};     ///< of the entries in them
  std::optional<LogStart> start;  ///< where replay begins; nothing if there is no usable index
  Position proven;                ///< the log was durable up to here, even if it no longer matches the index
};

/// Returns the newest intact index that matches the log and starts in segment `oldest` or later.
Result<SavedIndex> load_index(Files& files, std::uint32_t oldest = 0);

}  // namespace starling::storage::log
