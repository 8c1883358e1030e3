#pragma once

#include <cstdint>

#include "base/bytes.hpp"

/// Where a site keeps the atomic writes that a failover, or the rollback of their home, has discarded. They are plain
/// items, so the usual commands list, export and delete them.
namespace starling::format {

inline constexpr BytesView discarded_bucket = "starling-discarded";
inline constexpr BytesView discarded_collection = "writes";
inline constexpr std::uint64_t discarded_ttl_days = 30;

}  // namespace starling::format
