#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

/// The expiry and last use of tokens. Times are milliseconds since 1970, and 0 means never.
namespace starling::cli {

/// A token counts as in use for so long after its last request.
inline constexpr std::chrono::hours token_in_use_for{1};

/// Returns when a token with this lifetime expires.
std::uint64_t expiry_after(std::optional<std::chrono::milliseconds> lifetime);
bool has_passed(std::uint64_t unix_ms);
bool was_within(std::uint64_t unix_ms, std::chrono::milliseconds span);
/// Returns "in 5 min", "5 min ago" or "never".
std::string relative_time(std::uint64_t unix_ms);

}  // namespace starling::cli
