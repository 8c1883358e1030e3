#pragma once

#include <cstdint>

#include "storage/log/store.hpp"

namespace starling::storage::log {

/// Copies the live entries of the oldest segment to the end of the log, then removes the segment.
///
/// Taking the oldest segment lets it drop erasures, since the entries that they hide are gone already. With g bytes of
/// garbage per live byte, it copies at most 1/g bytes per byte written.
class Compactor {
 public:
  explicit Compactor(Store& store) : store_(store) {}

  /// After a start: segments that were let go are gone, and the others are there.
  Result<> resume();
  /// Scans about `bytes` of the log. Returns false if only the newest segment is left. May be retried after
  /// `disk_full`.
  ///
  /// With `may_defer`, frames that are not in memory are read in the background, and left to the next call.
  Result<bool> compact(std::uint64_t bytes, bool may_defer = false);
  /// Returns the scanned bytes of the oldest segment, which are freed when the segment is removed.
  std::uint64_t passed() const { return segment_ == store_.log().oldest() ? offset_ - head_bytes : 0; }

 private:
  Result<std::uint32_t> move_piece(std::uint32_t segment, std::uint64_t bytes, bool may_defer);
  Result<Log::FrameAt> read_frame(std::uint32_t offset, Bytes& buffer, bool may_defer);
  Result<> move(const Log::FrameAt& frame, std::uint32_t segment, std::uint32_t offset);

  Store& store_;
  std::uint32_t segment_{};  ///< with `offset_`, the next frame to scan
  std::uint32_t offset_{};
  std::uint64_t owed_{};  ///< bytes that were deferred
};

}  // namespace starling::storage::log
