#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace starling {

/// Encodes as in RFC 4648 §4, with padding.
std::string to_base64(std::string_view bytes);
/// Encodes as in §5, without padding.
std::string to_base64url(std::string_view bytes);
/// Returns nullopt for invalid base64.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace starling
