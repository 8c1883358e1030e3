#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.hpp"
#include "base/time.hpp"

namespace starling::runtime {

/// Parses a duration (base/duration_text.hpp). An error suggests the right spelling.
Result<Duration> parse_duration(std::string_view text);
/// "4096", "64KiB", "256MiB", "2GiB".
Result<std::uint64_t> parse_size(std::string_view text);
/// The same, in the largest unit that leaves a whole number.
std::string duration_text(Duration duration);
std::string size_text(std::uint64_t bytes);
/// A whole number and nothing else.
Result<std::uint64_t> parse_number(std::string_view text);

}  // namespace starling::runtime
