#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "storage/log/log.hpp"

/// Reads a log around its damage, one segment in memory at a time.
namespace starling::storage::log {

/// A stretch of the log, [from, to), whose frames are lost.
struct Gap {
  Position from;
  Position to;
};

struct DamageMap {
  std::vector<std::uint32_t> segments;  ///< present and not yet compacted, oldest first
  std::vector<std::uint32_t> obsolete;  ///< compacted, but brought back by a power failure
  std::set<std::uint32_t> damaged;      ///< segments that are damaged or missing
  std::vector<Gap> gaps;                ///< in order; the last one is the open end of the log
};

/// Locates the damage of a log that was once durable up to `proven`.
Result<DamageMap> map_damage(Files& files, Position proven);

/// Visits the entries in the intact frames of a segment.
Result<> visit_intact(Files& files, std::uint32_t segment, const Log::EntryVisitor& visit);

}  // namespace starling::storage::log
