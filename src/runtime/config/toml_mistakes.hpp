#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

/// What the parser of TOML cannot know: what was meant.
namespace starling::runtime {

/// A text that no parser of TOML takes, since it is not in UTF-8: its encoding, and what to do.
std::optional<std::string> wrong_encoding(std::string_view text);

/// A line that is a key and a value but for the quotes or the sign between them, as `timeout = 2s` or `name: a`: the
/// line as it should be. `line` counts from 1.
std::optional<std::string> line_as_meant(std::string_view text, std::size_t line);

}  // namespace starling::runtime
