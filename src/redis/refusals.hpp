#pragma once

#include <string_view>

#include "base/bytes.hpp"

/// The causes, with their remedies, for which Starling refuses a command that Redis would run. An error reply passes
/// through scripts and other nodes as text, so it is marked as a refusal by containing one of these.
namespace starling::redis::refusal {

inline constexpr std::string_view multi_key =
    "Starling is atomic only per key: to allow several keys in a MULTI, set redis.multi_key = \"per_key\" and restart";
inline constexpr std::string_view second_key =
    "Starling is atomic only per key: use one key in such a command, in a script, and from WATCH to EXEC";
inline constexpr std::string_view command = "not supported by Starling: docs/redis.md lists the commands";
inline constexpr std::string_view size =
    "exceeds maximum allowed size (a value has at most 1048576 bytes): compress it, or split it over several keys";
inline constexpr std::string_view upgrade = "needs 0.5.0 on all nodes, and then 'kvcli cluster upgrade finish'";

/// Returns the cause in an encoded reply, or an empty text if it is no refusal.
inline std::string_view cause_of(BytesView reply) {
  if (reply.starts_with('-'))
    for (const std::string_view cause : {multi_key, second_key, command, size, upgrade})
      if (reply.contains(cause)) return cause;
  return {};
}

}  // namespace starling::redis::refusal
