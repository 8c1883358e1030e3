#pragma once

#include <span>
#include <string_view>

namespace starling::gateway::http {

/// The page with its style and its scripts in it.
extern const std::string_view page_text;
/// SHA-256 of each of them, in hexadecimal digits.
extern const std::string_view page_style;
extern const std::span<const std::string_view> page_scripts;

}  // namespace starling::gateway::http
