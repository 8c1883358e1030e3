#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.hpp"

/// The format of a segment: a head, then one frame per commit.
///
/// Each frame holds its predecessor's checksum, so stale frames past the end are never mistaken for part of the log.
/// The mark is random and never sent to clients, so a stored value cannot imitate a frame.
namespace starling::storage::log {

inline constexpr std::size_t head_bytes = 64;
inline constexpr std::size_t frame_header_bytes = 32;
/// The alignment of frames.
inline constexpr std::size_t frame_unit = 64;

struct Head {
  std::uint32_t segment{};
  std::uint64_t mark{};
  std::uint64_t previous{};  ///< the checksum that the segment before this one ended with
  std::uint64_t size_min{};  ///< of the file, so a shorter one was truncated; 0: unknown
  std::uint64_t checksum{};  ///< of this head; the first frame names it
};

/// Returns a mark that includes the segment number, which identifies stale frames in a recycled file.
std::uint64_t make_mark(std::uint64_t random, std::uint32_t segment);
bool is_mark_of(std::uint64_t mark, std::uint32_t segment);

Bytes encode_head(Head& head);
/// Returns nothing unless `bytes` starts with an intact head.
std::optional<Head> decode_head(BytesView bytes);

struct Frame {
  std::uint64_t previous{};
  std::uint32_t proven{};  ///< bytes of the segment that were durable when this frame was written
  std::uint64_t checksum{};
  std::uint32_t bytes{};  ///< including padding
  BytesView entries;
};

/// Fills in the header at the start of `bytes` from `frame.previous` and `frame.proven`, and pads the frame.
/// Returns its checksum.
std::uint64_t seal_frame(Bytes& bytes, std::uint64_t mark, const Frame& frame);
/// Returns the size, without padding, that a frame header states.
std::uint32_t frame_size(BytesView header);
/// Returns the checksum field of a head or frame, unverified.
std::uint64_t checksum_in(BytesView bytes);
/// Returns the mark field of a frame, unverified.
std::uint64_t mark_in(BytesView bytes);
/// Returns the frame at the start of `bytes`, if it is intact.
std::optional<Frame> open_frame(BytesView bytes, std::uint64_t mark);

}  // namespace starling::storage::log
