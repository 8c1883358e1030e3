#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.hpp"

namespace starling::erasure {

/// Decides which part of a node's files has to be rewritten by when, and knows up to what time they are erased. Times
/// are cluster times in milliseconds since 1970.
///
/// A *mark* notes the end of the files at one moment. Once everything up to that position has been rewritten, the files
/// hold nothing that had left the rows by then. Each mark is put off as long as the bound allows, so that ordinary
/// compaction can get there first.
class Schedule {
 public:
  static constexpr const char* record_name = "erasure";
  /// The bound is divided into so many periods. There is a mark in each, and one is left for the rewriting.
  static constexpr std::uint64_t periods = 16;

  struct Mark {
    std::uint64_t position{};
    std::uint64_t taken_ms{};
    std::uint64_t rows_ms{};   ///< no row of the cluster held anything that was deleted before this
    std::uint64_t since_ms{};  ///< the oldest deletion that earlier marks do not cover; 0: it is due at once
  };

  /// Returns an empty schedule for a missing or malformed record.
  static Schedule decode(BytesView record);
  Bytes encode() const;

  /// Adds a mark. An `urgent` one is due at once, and so is the first that can vouch for any time.
  void add(std::uint64_t position, std::uint64_t now_ms, std::uint64_t rows_ms, bool urgent);
  /// Returns the last position that is due, or 0.
  std::uint64_t due(std::uint64_t now_ms, std::uint64_t within_ms) const;
  /// Reports that the files are erased up to the position.
  void on_erased(std::uint64_t position);
  /// Reports that older rows may have come back, as after a salvage.
  void doubt_marks();
  /// Returns the last mark, even if it is erased. It is empty before the first.
  const Mark& last() const { return last_; }

  std::uint64_t began_ms{};    ///< the first mark
  std::uint64_t files_ms{};    ///< this node's files are erased up to this time
  std::uint64_t cluster_ms{};  ///< and those of all members, as far as it knows
  std::uint64_t ordered_ms{};
  std::uint64_t tried_ms{};

 private:
  Mark last_;
  std::vector<Mark> marks_;  ///< that are not erased yet, oldest first
};

}  // namespace starling::erasure
