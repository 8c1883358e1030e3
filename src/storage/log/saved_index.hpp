#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/byte_stream.hpp"
#include "storage/log/index.hpp"
#include "storage/log/log.hpp"
#include "storage/log/name_index.hpp"
#include "storage/log/row_labels.hpp"

namespace starling::storage::log {

using Indexes = std::map<TableId, Index>;

/// Writes the indexes into a file, so that a start reads only what was written to the log since then.
///
/// The snapshot is fuzzy: writes continue between the steps, so a slot may be older or newer than the first step. A
/// start replays everything after the first step, which corrects both cases, because the last entry of a key wins.
class IndexWriter {
 public:
  /// Starts a new index file. No transaction may be open.
  static Result<IndexWriter> begin(Files& files, Log& log);

  /// Saves up to `slots` more slots or names, or afterwards deletes part of the older files. Returns true when both are
  /// done.
  Result<bool> step(const Indexes& indexes, const RowLabels& labels, const NameIndex& names, std::size_t slots);
  std::uint64_t saved_slots() const { return saved_slots_; }
  /// Stops at once, and removes the new file if it is incomplete or else the older ones.
  Result<> give_up();

 private:
  IndexWriter(Files& files, Log& log, std::vector<std::uint32_t> older);
  Result<> write(Bytes frame);
  void write_label(ByteWriter& out, const RowLabel& label, const BucketIndex& buckets);
  Result<> write_names(const NameIndex& names, std::size_t slots);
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
  std::vector<bool> named_;                   ///< by id: the key spaces whose prefix is in the file
  TableId table_;                             ///< being saved
  std::optional<SlotId> next_;                ///< of that table; nothing: all of it is saved
  std::optional<Bytes> next_name_ = Bytes();  ///< likewise
};

struct SavedIndex {
  Indexes indexes;
  RowLabels labels;
  NameIndex names;
  bool has_summaries{};           ///< false in the files of older releases
  std::uint64_t live_bytes{};     ///< of the entries in them
  std::optional<LogStart> start;  ///< where replay begins; nothing if there is no usable index
  Position proven;                ///< the log was durable up to here, even if it no longer matches the index
};

/// Returns the newest intact index that matches the log and starts in segment `oldest` or later.
Result<SavedIndex> load_index(Files& files, std::uint32_t oldest = 0);
/// Removes the index files that start before segment `oldest`, which no start can use. Returns whether there were any.
Result<bool> remove_indexes_before(Files& files, std::uint32_t oldest);

}  // namespace starling::storage::log
