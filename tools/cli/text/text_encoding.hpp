#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

/// How a text was saved: most tools write UTF-8, some of Windows put a mark before it or write UTF-16.
namespace starling::cli {

enum class Encoding {
  bytes,  ///< UTF-8, or no text at all: taken as it is
  utf16_little,
  utf16_big,
};

struct SavedAs {
  Encoding encoding{};
  std::size_t mark_bytes{};  ///< before the text
};

/// By its first bytes, up to four. An error names the encoding and what to do.
std::expected<SavedAs, std::string> saved_as(std::string_view beginning);

/// UTF-8 of a text in an encoding by its name, such as windows-1252. An error says what is wrong.
std::expected<std::string, std::string> from_named(std::string text, const std::string& encoding);

/// UTF-8 of UTF-16. Nothing where the bytes are not whole characters.
std::optional<std::string> from_utf16(std::string_view bytes, Encoding encoding);

}  // namespace starling::cli
