#pragma once

#include <cstdint>

#include "storage/log/store.hpp"

namespace starling::storage::log {

/// Makes the log shorter: writes what lives in its oldest segment once more, at the end, and lets the segment go.
///
/// Always the oldest one. So whatever an erasure hides is gone before the erasure itself comes to its turn, and nothing
/// has to be kept of it then. In a log of 1 + g times what lives, 1/g bytes are moved at worst for each that is
/// written.
class Cleaner {
 public:
  explicit Cleaner(Store& store) : store_(store) {}

  /// After a start: segments that were let go are gone, and the others are there.
  Result<> resume();
  /// Goes through so many bytes of the log, or a little more. False where only the newest segment is left. `disk_full`
  /// leaves what it has not moved yet as it is.
  Result<bool> clean(std::uint64_t bytes);
  /// Bytes of the oldest segment that it has gone through. Nothing lives in them, and they go with the segment.
  std::uint64_t passed() const { return segment_ == store_.log().oldest() ? offset_ - head_bytes : 0; }

 private:
  Result<std::uint32_t> move_piece(std::uint32_t segment, std::uint64_t bytes);
  Result<> move(const Log::FrameAt& frame, std::uint32_t segment, std::uint32_t offset);

  Store& store_;
  std::uint32_t segment_{};  ///< where it has got to
  std::uint32_t offset_{};
};

}  // namespace starling::storage::log
