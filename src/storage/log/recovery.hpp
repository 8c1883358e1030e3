#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "storage/log/log.hpp"

namespace starling::storage::log {

/// The state of a log after replay.
struct Recovered {
  std::map<std::uint32_t, Segment> segments;
  LastFrame last;
  std::uint32_t proven{};  ///< bytes of the newest segment that are known to be durable
  LastWrite last_write;
};

/// Returns the numbers of the segments that lead up to the newest without a hole. Older ones are compacted segments
/// that a power failure has brought back, unless Compactor::resume() finds one missing.
Result<std::vector<std::uint32_t>> contiguous_segments(Files& files);

/// Replays the frames after `start`, or all of them, and stops at a torn end. Returns `storage_failed` if a frame that
/// was once durable is damaged or missing, or if the log ends before `proven`.
Result<Recovered> recover(Files& files, const std::optional<LogStart>& start, Position proven,
                          const Log::EntryVisitor& visit);

/// Returns whether the log has the frame that `start` follows.
bool has_reached(Files& files, const LogStart& start);

/// Visits the `entries` of an intact frame, which are a view into the `bytes` of the segment.
void visit_entries(std::uint32_t segment, BytesView bytes, BytesView entries, const Log::EntryVisitor& visit);

}  // namespace starling::storage::log
