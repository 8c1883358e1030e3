#pragma once

#include <optional>

#include "gateway/methods.hpp"

namespace starling::gateway {

/// The first line of a request on the text port.
struct TextCommand {
  const Method* method{};
  BytesView key;
  BytesView value;  ///< of a put: what has arrived of it
};

/// Parses the input so far; `ended`: no more follows. Returns nothing while the command is incomplete. Fails with
/// `unsupported` for an HTTP request, which any web page can make a browser send here.
Result<std::optional<TextCommand>> read_text_command(BytesView input, bool ended);

}  // namespace starling::gateway
