#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.hpp"

namespace starling::storage::log {

/// The cached ranges of one segment, in order.
class SegmentCopy {
 public:
  /// Starts an empty copy of up to `bytes_max` bytes, reusing the buffer `memory`.
  void begin(Bytes memory, std::uint64_t bytes_max);

  /// Appends the segment's bytes at `offset`, unless the buffer is full. Offsets must increase.
  void add(std::uint64_t offset, BytesView bytes);
  /// Returns the range, or an empty view if any of it is missing.
  BytesView find(std::uint64_t offset, std::uint64_t size) const;

  /// Returns the huge page that add() will reach soon, once per page. Otherwise returns null.
  char* next_huge_page();

  std::uint64_t bytes() const { return memory_.size(); }
  /// Completes the copy. If the buffer is at least half empty, replaces it and returns it for reuse.
  Bytes shrink();
  /// Empties the copy and returns its buffer for reuse.
  Bytes end();

 private:
  struct Piece {
    std::uint64_t offset{};  ///< in the segment
    std::uint64_t at{};      ///< in memory
  };
  std::vector<Piece> pieces_;
  Bytes memory_;
  std::size_t last_page_{};  ///< offset of the last result of next_huge_page()
};

/// Faults the page in without changing it. A huge page can take milliseconds in a virtual machine.
void populate(char* page);

}  // namespace starling::storage::log
