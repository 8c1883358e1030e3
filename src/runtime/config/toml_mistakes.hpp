#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

/// Corrections for common TOML syntax errors.
namespace starling::runtime {

/// Returns an error message if `text` looks like UTF-16.
std::optional<std::string> encoding_error(std::string_view text);

/// Returns the correct form of a line with wrong quotes or separator, such as `timeout = 2s` or `name: a`. `line`
/// counts from 1.
std::optional<std::string> corrected_line(std::string_view text, std::size_t line);

}  // namespace starling::runtime
