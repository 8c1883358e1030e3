#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

/// Detects and converts text encodings.
namespace starling::os {

enum class Encoding {
  bytes,  ///< UTF-8 or binary; not converted
  utf16_little,
  utf16_big,
};

struct DetectedEncoding {
  Encoding encoding{};
  std::size_t mark_bytes{};  ///< size of the byte-order mark
};

/// Detects the encoding from up to four leading bytes. Fails for unsupported ones.
std::expected<DetectedEncoding, std::string> detect_encoding(std::string_view beginning);

/// Converts from a named encoding, such as windows-1252, to UTF-8.
std::expected<std::string, std::string> from_named(std::string text, const std::string& encoding);

/// Converts UTF-16 to UTF-8. Returns nullopt for invalid input.
std::optional<std::string> from_utf16(std::string_view bytes, Encoding encoding);

}  // namespace starling::os
