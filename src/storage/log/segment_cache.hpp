#pragma once

#include <cstdint>
#include <map>

#include "storage/log/place.hpp"
#include "storage/log/segment_copy.hpp"

namespace starling::storage::log {

/// Entries of this size or more are not cached.
inline constexpr std::uint64_t large_bytes = 64 * 1024;

/// Decides which segments have a copy in memory: the newest ones, as they are written. The page cache serves the
/// others.
class SegmentCache {
 public:
  struct Options {
    std::uint64_t cache_bytes{};
    std::uint64_t segment_bytes{};
    std::uint64_t copy_bytes{};  ///< larger, because the last frame overruns `segment_bytes`
  };
  explicit SegmentCache(const Options& options) : options_(options) {}

  /// Returns the cached bytes, or an empty view.
  BytesView find(const Place& place) const;

  /// Starts a copy of a new segment and completes the previous one.
  void on_created(std::uint32_t segment, BytesView head);
  void on_appended(std::uint32_t segment, std::uint32_t offset, BytesView frame);
  void forget(std::uint32_t segment);
  /// Changes the size limit, and frees the oldest copies beyond it.
  void resize(std::uint64_t cache_bytes);
  /// Calls SegmentCopy::next_huge_page(). Returns null if the segment is not cached.
  char* next_huge_page(std::uint32_t segment);

 private:
  void add(SegmentCopy& copy, std::uint64_t offset, BytesView bytes);
  void recycle(Bytes memory);

  Options options_;
  std::map<std::uint32_t, SegmentCopy> copies_;
  std::uint64_t bytes_{};  ///< of all copies
  Bytes free_;             ///< buffer of an evicted copy, for reuse
};

}  // namespace starling::storage::log
