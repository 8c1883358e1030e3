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
};

}  // namespace starling::storage::log
