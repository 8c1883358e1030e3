#pragma once

#include <cstdint>
#include <string_view>

#include "base/ensure.hpp"
#include "base/error.hpp"

namespace starling {

/// The properties of an error code.
struct ErrorMeaning {
  std::string_view name;        ///< in the client protocol
  std::uint16_t http_status{};  ///< the equivalent HTTP status
  bool retryable{};             ///< a later attempt may succeed; reported to clients
  bool elsewhere{};             ///< another node may succeed at once
  /// A write that a peer or the disk failed with this code may still have been stored.
  bool may_have_happened{};
};

/// Returns a code's properties. docs/reference/errors.md lists them.
inline ErrorMeaning meaning_of(ErrorCode code) {
  using enum ErrorCode;
  switch (code) {
    case invalid: return {.name = "INVALID", .http_status = 400};
    case malformed: return {.name = "MALFORMED", .http_status = 400};
    case unsupported: return {.name = "UNSUPPORTED", .http_status = 404};
    case not_found: return {.name = "NOT_FOUND", .http_status = 404};
    case not_ready: return {.name = "NOT_READY", .http_status = 503, .retryable = true, .elsewhere = true};
    case overloaded: return {.name = "OVERLOADED", .http_status = 503, .retryable = true, .elsewhere = true};
    case unavailable: return {.name = "UNAVAILABLE", .http_status = 503, .retryable = true, .elsewhere = true};
    case timed_out: return {.name = "TIMED_OUT", .http_status = 504, .retryable = true};
    case in_doubt: return {.name = "IN_DOUBT", .http_status = 503, .may_have_happened = true};
    case bad_context: return {.name = "BAD_CONTEXT", .http_status = 400};
    case too_many_siblings: return {.name = "TOO_MANY_SIBLINGS", .http_status = 409};
    case stale_ring: return {.name = "STALE_RING", .http_status = 503, .retryable = true, .elsewhere = true};
    case wrong_cluster: return {.name = "WRONG_CLUSTER", .http_status = 409};
    case denied: return {.name = "DENIED", .http_status = 403};
    case unauthenticated: return {.name = "UNAUTHENTICATED", .http_status = 401};
    case position_expired: return {.name = "POSITION_EXPIRED", .http_status = 410};
    case condition_failed: return {.name = "CONDITION_FAILED", .http_status = 412};
    case not_home: return {.name = "NOT_HOME", .http_status = 409};
    case disk_full: return {.name = "DISK_FULL", .http_status = 507, .elsewhere = true};
    case storage_failed:
      return {.name = "STORAGE_FAILED", .http_status = 500, .elsewhere = true, .may_have_happened = true};
    case connection_lost:
      return {.name = "CONNECTION_LOST", .http_status = 503, .retryable = true, .may_have_happened = true};
  }
  ensure(false, "an ErrorCode outside its enumeration");
  return {};
}

/// Returns the client protocol's number, which counts from 1 rather than 0.
constexpr std::uint64_t number_for_clients(ErrorCode code) { return static_cast<std::uint64_t>(code) + 1; }

}  // namespace starling
