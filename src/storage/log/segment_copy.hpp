#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.hpp"

namespace starling::storage::log {

/// What memory has of a segment: pieces of it, in their order.
class SegmentCopy {
 public:
  /// `memory` is what another one has left, for so many bytes at least.
  void begin(Bytes memory, std::uint64_t bytes_max);

  /// What stands in the segment from `offset` on, behind all that was added before. Passed over where no memory is
  /// left.
  void add(std::uint64_t offset, BytesView bytes);
  /// Nothing where the copy lacks a part of it.
  BytesView find(std::uint64_t offset, std::uint64_t size) const;

  /// The huge page that add() is going to touch first soon, if there is one. Each is told once.
  char* next_huge_page();

  std::uint64_t bytes() const { return memory_.size(); }
  /// No more is going to be added. Returns memory that is left, if it is much.
  Bytes shrink();
  /// Ends the copy. Its memory can be the next one's.
  Bytes end();

 private:
  struct Piece {
    std::uint64_t offset{};  ///< in the segment
    std::uint64_t at{};      ///< in memory
  };
  std::vector<Piece> pieces_;
  Bytes memory_;
  std::size_t told_{};  ///< where in memory the last page of next_huge_page() begins
};

/// Has the kernel provide the page now, and changes no byte of it. In a virtual machine a huge one can take
/// milliseconds.
void populate(char* page);

}  // namespace starling::storage::log
