#include "base/base64.hpp"

#include <array>
#include <cstdint>

namespace starling {
namespace {

constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// The position of each byte in the alphabet, or -1.
constexpr auto alphabet_positions = [] {
  std::array<std::int8_t, 256> positions{};
  positions.fill(-1);
  for (std::int8_t at = 0; const char letter : alphabet) positions[static_cast<std::uint8_t>(letter)] = at++;
  return positions;
}();

/// Encodes three bytes as four letters.
inline void encode_group(std::string_view in, char* out) {
  const auto byte = [&](std::size_t at) -> std::uint32_t { return static_cast<std::uint8_t>(in[at]); };
  const std::uint32_t group = byte(0) << 16 | byte(1) << 8 | byte(2);
  out[0] = alphabet[group >> 18];
  out[1] = alphabet[group >> 12 & 63U];
  out[2] = alphabet[group >> 6 & 63U];
  out[3] = alphabet[group & 63U];
}

}  // namespace

std::string to_base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '=');
  char* out = text.data();
  for (; bytes.size() >= 3; bytes.remove_prefix(3), out += 4) encode_group(bytes, out);
  if (bytes.empty()) return text;
  std::array<char, 3> last{};
  bytes.copy(last.data(), last.size());
  encode_group({last.data(), last.size()}, out);
  if (bytes.size() == 1) out[2] = '=';
  out[3] = '=';
  return text;
}

std::string to_base64url(std::string_view bytes) {
  std::string text = to_base64(bytes);
  std::erase(text, '=');
  for (char& letter : text) letter = letter == '+' ? '-' : letter == '/' ? '_' : letter;
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  for (int i = 0; i < 2 && text.ends_with('='); ++i) text.remove_suffix(1);
  std::string bytes;
  bytes.reserve(text.size() * 3 / 4);
  std::uint32_t bits = 0;
  int count = 0;
  for (char character : text) {
    const std::int8_t value = alphabet_positions[static_cast<std::uint8_t>(character)];
    if (value < 0) return std::nullopt;
    bits = bits << 6 | static_cast<std::uint32_t>(value);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count & 0xffU);
  }
  return bytes;
}

}  // namespace starling
