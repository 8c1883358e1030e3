#include "base/printable.hpp"

#include "base/utf8.hpp"

namespace starling {
namespace {

/// Removes and returns the first UTF-8 character, or the first byte if it starts none.
std::string_view take_character(std::string_view& bytes) {
  const auto lead = static_cast<unsigned char>(bytes.front());
  std::string_view character = bytes.substr(0, lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : lead >= 0xc0 ? 2 : 1);
  if (!is_utf8(character)) character = bytes.substr(0, 1);
  bytes.remove_prefix(character.size());
  return character;
}

bool is_del_or_c1(std::string_view character) {
  return character == "\x7f" || (character >= "\xc2\x80" && character <= "\xc2\x9f");
}

std::string two_hex_digits(char byte) {
  constexpr std::string_view numerals = "0123456789abcdef";
  const auto value = static_cast<unsigned char>(byte);
  return {numerals[value / 16U], numerals[value % 16U]};
}

std::string escape_byte(char byte) {
  switch (byte) {
    case '\n': return "\\n";
    case '\r': return "\\r";
    case '\t': return "\\t";
    default: return "\\x" + two_hex_digits(byte);
  }
}

}  // namespace

std::string printable(std::string_view bytes, std::string_view keep) {
  std::string text;
  while (!bytes.empty()) {
    const std::string_view character = take_character(bytes);
    const bool is_safe = character >= " " && !is_del_or_c1(character) && is_utf8(character);
    if (is_safe || keep.contains(character))
      text += character;
    else
      for (const char byte : character) text += escape_byte(byte);
  }
  return text;
}

std::string printable_json(std::string_view json) {
  std::string text;
  while (!json.empty()) {
    const std::string_view character = take_character(json);
    if (is_del_or_c1(character))
      text += "\\u00" + two_hex_digits(character.back());
    else
      text += character;
  }
  return text;
}

}  // namespace starling
