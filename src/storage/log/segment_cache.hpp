#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>

#include "storage/log/place.hpp"
#include "storage/log/segment_copy.hpp"

namespace starling::storage::log {

/// From this size on entries are in no copy: the memory is worth more to small ones.
inline constexpr std::uint64_t large_bytes = 64 * 1024;

/// Decides which segments have a copy in memory: the newest ones, as they are written or once they are read often.
class SegmentCache {
 public:
  struct Options {
    std::uint64_t cache_bytes{};
    std::uint64_t segment_bytes{};
    std::uint64_t copy_bytes{};  ///< a little more: a segment's last frame goes beyond its size
  };
  explicit SegmentCache(const Options& options) : options_(options) {}

  /// Nothing where the copy lacks a part of it.
  BytesView find(const Place& place) const;

  /// The segment before this one gets no more frames.
  void on_created(std::uint32_t segment, BytesView head);
  void on_appended(std::uint32_t segment, std::uint32_t offset, BytesView frame);
  void forget(std::uint32_t segment);
  /// Of the segment's copy, if it has one.
  char* next_huge_page(std::uint32_t segment);

  /// A small entry has to be read from this segment, which ends at `end`. Returns a piece, of any segment, that the log
  /// is to read for on_loaded(), or nowhere. The piece may reach beyond the end of its segment.
  Place on_missed(std::uint32_t segment, std::uint32_t end);
  /// `end` and `is_newest` are of the segment of that piece.
  void on_loaded(BytesView piece, std::uint32_t end, bool is_newest);

 private:
  bool make_room(std::uint32_t segment, std::uint32_t end);
  SegmentCopy& begin(std::uint32_t segment, std::uint32_t end);
  void add(SegmentCopy& copy, std::uint64_t offset, BytesView bytes);
  void keep_free(Bytes memory);

  Options options_;
  std::map<std::uint32_t, SegmentCopy> copies_;
  std::unordered_map<std::uint32_t, std::uint64_t> misses_;
  std::uint64_t bytes_{};                 ///< of all copies
  std::optional<std::uint32_t> loading_;  ///< the segment whose copy has not reached its end yet
  Bytes free_;                            ///< memory of a copy that has ended
};

}  // namespace starling::storage::log
