#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

namespace starling {

/// What can be expected to go wrong. The names are part of the client protocol (docs/reference/errors.md); the
/// numbers travel between nodes, so none is changed or used again.
enum class ErrorCode {
  invalid = 0,             ///< the caller's fault; the message has the bound that was broken
  malformed = 1,           ///< bytes that are not what they claim to be
  unsupported = 2,         ///< a method, version or format this build does not know
  not_found = 3,           ///< no such key (or partition, or member)
  not_ready = 4,           ///< the node has no ring yet, or is still starting
  overloaded = 5,          ///< a queue is full; nothing happened; try again later
  unavailable = 6,         ///< too few replicas reachable; nothing happened
  timed_out = 7,           ///< the deadline passed; nothing happened (reads, and writes not begun)
  in_doubt = 8,            ///< a write that some replicas may have
  bad_context = 9,         ///< a context of another key or cluster, or forged
  too_many_siblings = 10,  ///< the key has reached the limit; resolve before writing more
  stale_ring = 11,         ///< between nodes: the sender's epoch is behind
  wrong_cluster = 12,      ///< the other side belongs to another cluster
  denied = 13,             ///< not allowed
  disk_full = 14,          ///< writes are refused until there is room; reads go on
  storage_failed = 15,     ///< an I/O error or corruption; the engine is poisoned
  connection_lost = 16,    ///< the other side is gone
  unauthenticated = 17,    ///< no valid login; for clients only, never sent between nodes
  position_expired = 18,   ///< a watch must start again
  condition_failed = 19,   ///< the key is not as the request expects; only over HTTP
  not_home = 20,           ///< another site writes the bucket's atomic keys; nothing happened
};

/// The protocol's word for a code: "NOT_FOUND".
std::string_view name_of(ErrorCode code);

/// An expected failure: a code for programs, a sentence for people.
struct Error {
  ErrorCode code{};
  std::string message;
  std::uint32_t retry_after_ms{};  ///< of `overloaded`: how long to wait, or 0 if unknown
  friend bool operator==(const Error&, const Error&) = default;
};

/// Returns how long a client should wait after the error, or 0 if it is not `overloaded`.
inline std::uint32_t retry_after_ms(const Error& error) {
  constexpr std::uint32_t unknown_ms = 100;
  if (error.code != ErrorCode::overloaded) return 0;
  return error.retry_after_ms != 0 ? error.retry_after_ms : unknown_ms;
}

template <class T = void>
using Result = std::expected<T, Error>;

/// Cold: the compiler moves the code that leads to a failure out of the way of the code that succeeds.
[[nodiscard, gnu::cold]] std::unexpected<Error> fail(ErrorCode code, std::string message);

}  // namespace starling
