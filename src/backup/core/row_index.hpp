#pragma once

#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "backup/core/records.hpp"
#include "format/backup_formats.hpp"

namespace starling::backup {

/// Lists the live rows that a backup found in a partition, internal ones included. The index of an incremental backup
/// has only the differences from its base, until inherit() has added the indexes of the whole chain.
///
/// A collection can fill one partition with millions of rows. Its index is therefore written in *parts* of ascending
/// tokens, and read through an IndexCursor.
struct RowIndex {
  struct Row {
    std::uint64_t token{};
    std::uint64_t sum{};  ///< see format/backup_formats.hpp
    std::size_t depth{};  ///< the row's record is so many backups back in the chain
  };
  std::vector<Row> rows;               ///< ordered by token
  std::vector<std::uint64_t> dropped;  ///< ordered; the rows of older backups with these tokens no longer count
  /// An earlier part in the same file.
  struct Part {
    std::uint64_t last{};  ///< its highest token
    std::uint64_t end{};   ///< the offset after its block
    std::uint64_t hash{};  ///< of its encoding
  };
  std::vector<Part> parts{};  ///< only the last part lists the others

  /// Adds the rows that still count of the next older backup, which is `depth` backups back.
  void inherit(RowIndex older, std::size_t depth);
  std::span<const Row> within(format::ScanRange range) const;
  /// Returns whether the key's record in the backup at this depth is its current one.
  bool is_current(BytesView key, std::size_t depth) const;
  /// Returns a copy of the entries with these tokens.
  RowIndex slice(format::ScanRange range) const;
  /// Removes the entries below a token and returns them in order, if there are at least `entries_min`. Leaves the
  /// others unordered until sort().
  std::optional<RowIndex> take_part(Token below, std::size_t entries_min);
  void sort();
};

inline constexpr format::ScanRange all_tokens{{0}, {UINT64_MAX}};

/// Holds one window of an index at a time. Visiting tokens in ascending order loads each window once.
class IndexCursor {
 public:
  struct Window {
    format::ScanRange tokens = all_tokens;
    RowIndex index{};
  };
  /// Returns a window that contains the token.
  using Source = std::function<Window(Token)>;

  IndexCursor(RowIndex whole) : window_{all_tokens, std::move(whole)} {}
  explicit IndexCursor(Source source) : source_(std::move(source)), window_(source_({0})) {}

  /// Moves to the token's window, and returns that.
  const Window& seek(Token token);
  const Window& window() const { return window_; }

 private:
  Source source_;
  Window window_;
};

/// Returns the last record of a partition. It ends with `index_trailer_bytes`, so that it can be read alone.
Record index_record(const RowIndex& index);
/// The length and the checksum of the bytes before them.
inline constexpr std::size_t index_trailer_bytes = 16;
bool is_index(const Record& record);
/// Likewise for the parts before the last.
Record index_part_record(const RowIndex& part);
bool is_index_part(const Record& record);
/// Returns the index in such a record's state, or nothing if it is damaged.
std::optional<RowIndex> decode_index(BytesView state);

}  // namespace starling::backup
