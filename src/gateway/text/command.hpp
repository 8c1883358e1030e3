#pragma once

#include <optional>

#include "gateway/operation/methods.hpp"

namespace starling::gateway {

inline constexpr std::string_view text_blanks = " \t\r\n";

/// The first line of a request on the text port.
struct TextCommand {
  const Method* method{};
  BytesView key;
  BytesView rest;  ///< the input after it: the start of the value of a put, or further commands
};

/// Parses the input so far; `ended`: no more follows. Returns nothing while the command is incomplete. Fails with
/// `unsupported` for an HTTP request, which any web page can make a browser send here.
Result<std::optional<TextCommand>> read_text_command(BytesView input, bool ended);

}  // namespace starling::gateway
