#pragma once

#include <cstdint>
#include <optional>

#include "base/error.hpp"
#include "base/time.hpp"

namespace starling {

/// Bounds of the present time that hold even if one member's clock is wrong. Deadlines are milliseconds since 1970, and
/// 0 means never.
struct ClusterTime {
  WallTime earliest{};               ///< has certainly passed
  std::optional<WallTime> latest{};  ///< unset until enough members have reported their clocks

  bool has_passed(std::uint64_t deadline) const { return deadline != 0 && deadline <= earliest.unix_ms; }
  /// Returns the latest deadline that passed at least `ms` ago, or 0.
  std::uint64_t ago(std::uint64_t ms) const { return earliest.unix_ms > ms ? earliest.unix_ms - ms : 0; }
  /// Returns the time until a deadline that has not passed, at least 1 ms, or 0 for no deadline.
  std::uint64_t time_left(std::uint64_t deadline) const {
    if (deadline == 0) return 0;
    const std::uint64_t now = latest.value_or(earliest).unix_ms;
    return deadline > now ? deadline - now : 1;
  }
};

/// Returns the refusal of a request that needs ClusterTime::latest while it is unset.
inline Error unknown_time() {
  return {ErrorCode::unavailable,
          "expiry needs the time, and this node has not yet compared its clock with the other members'; try again, or "
          "ask another node"};
}

}  // namespace starling
