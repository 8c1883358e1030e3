#pragma once

#include <string_view>

#include "base/bytes.hpp"
#include "base/error.hpp"

/// A *refusal* is the failure of a command that Redis would have run. Unlike an error of Redis's own, it undoes the
/// command's script and transaction. Its reply never begins with ERR, which phpredis turns into `false`.
namespace starling::redis::refusal {

/// A refusal has the code `unsupported`, or `overloaded` if it may pass.
inline bool is_refusal(const Error& error) {
  return error.code == ErrorCode::unsupported || error.code == ErrorCode::overloaded;
}

// The common causes, with their remedies. Refusals quote them, and so do the log and the status.
inline constexpr std::string_view multi_key =
    "Starling is atomic only per key: to allow several keys in a MULTI, set redis.multi_key = \"per_key\" and restart";
inline constexpr std::string_view second_key =
    "Starling is atomic only per key: use one key in such a command, in a script, and from WATCH to EXEC";
inline constexpr std::string_view command = "not supported by Starling: docs/reference/redis.md lists the commands";
inline constexpr std::string_view size =
    "exceeds maximum allowed size (a value has at most 1048576 bytes): compress it, or split it over several keys";
inline constexpr std::string_view upgrade = "needs 0.5.0 on all nodes, and then 'kvcli cluster upgrade finish'";
inline constexpr std::string_view script_limit = "do less in one script, and check it for an endless loop";
inline constexpr std::string_view busy = "the node is busy with long scripts";

/// Precedes the SHA-1 at the end of a script's refusal.
inline constexpr std::string_view script_label = " script: ";

/// Returns the cause to log for an encoded reply, or an empty text.
inline std::string_view cause_of(BytesView reply) {
  if (reply.starts_with('-'))
    for (const std::string_view cause : {multi_key, second_key, command, size, upgrade, script_limit, busy})
      if (reply.contains(cause)) return cause;
  return reply.starts_with("-UNSUPPORTED ") ? "it is beyond a limit that docs/reference/redis.md states"
                                            : std::string_view();
}

}  // namespace starling::redis::refusal
