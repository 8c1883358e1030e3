#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace starling {

/// Completes the message "'TEXT' is not ".
inline constexpr std::string_view duration_examples = "a duration like 500ms, 30s, 1h30m or 7d";

/// Parses the one duration syntax of settings, flags, HTTP and the libraries: whole numbers with the units d, h, m, s
/// and ms, largest first, as in "7d" or "1h30m". Returns nothing for other text, and for more than 200 years.
std::optional<std::chrono::milliseconds> parse_duration_text(std::string_view text);

}  // namespace starling
