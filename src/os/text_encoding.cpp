#include "os/text_encoding.hpp"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <memory>

namespace starling::os {
namespace {

constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";
constexpr std::string_view utf16_little_mark = "\xFF\xFE";
constexpr std::string_view utf16_big_mark = "\xFE\xFF";

void append_utf8(std::string& text, std::uint32_t point) {
  auto add = [&text](std::uint32_t byte) { text += static_cast<char>(byte); };
  if (point < 0x80) return add(point);
  if (point < 0x800) {
    add(0xC0 | point >> 6);
  } else {
    if (point < 0x10000) {
      add(0xE0 | point >> 12);
    } else {
      add(0xF0 | point >> 18);
      add(0x80 | (point >> 12 & 0x3F));
    }
    add(0x80 | (point >> 6 & 0x3F));
  }
  add(0x80 | (point & 0x3F));
}

/// Detects two ASCII characters encoded as UTF-16.
bool looks_like_utf16(std::string_view text) {
  if (text.size() < 4) return false;
  auto zeros = [text](std::size_t first) {
    return text[first] == 0 && text[first + 2] == 0 && text[1 - first] != 0 && text[3 - first] != 0;
  };
  return zeros(0) || zeros(1);
}

}  // namespace

std::expected<DetectedEncoding, std::string> detect_encoding(std::string_view beginning) {
  if (beginning.starts_with(utf8_mark)) return DetectedEncoding{Encoding::bytes, utf8_mark.size()};
  if (beginning.starts_with(utf16_little_mark))
    return DetectedEncoding{Encoding::utf16_little, utf16_little_mark.size()};
  if (beginning.starts_with(utf16_big_mark)) return DetectedEncoding{Encoding::utf16_big, utf16_big_mark.size()};
  if (looks_like_utf16(beginning))
    return std::unexpected("the text is UTF-16 without a byte-order mark: save it as UTF-8");
  return DetectedEncoding{};
}

std::expected<std::string, std::string> from_named(std::string text, const std::string& encoding) {
  const iconv_t opened = iconv_open("UTF-8", encoding.c_str());
  if (opened == reinterpret_cast<iconv_t>(-1))
    return std::unexpected("there is no encoding '" + encoding + "': 'iconv -l' lists them");
  const std::unique_ptr<void, int (*)(iconv_t)> converter(opened, iconv_close);
  std::string utf8;
  std::array<char, 16 * 1024> part{};
  char* next = text.data();
  std::size_t left = text.size();
  while (left > 0) {
    char* end = part.data();
    std::size_t room = part.size();
    const std::size_t done = iconv(converter.get(), &next, &left, &end, &room);
    const int problem = errno;
    utf8.append(part.data(), end);
    if (done == static_cast<std::size_t>(-1) && problem != E2BIG)
      return std::unexpected("line " + std::to_string(std::ranges::count(utf8, '\n') + 1) +
                             " is not valid in the encoding '" + encoding + "'");
  }
  if (utf8.starts_with(utf8_mark)) utf8.erase(0, utf8_mark.size());
  return utf8;
}

std::optional<std::string> from_utf16(std::string_view bytes, Encoding encoding) {
  if (bytes.size() % 2 != 0) return {};
  auto unit = [&](std::size_t at) {
    const auto first = static_cast<unsigned char>(bytes[at]);
    const auto second = static_cast<unsigned char>(bytes[at + 1]);
    return static_cast<std::uint32_t>(encoding == Encoding::utf16_big ? first << 8 | second : second << 8 | first);
  };
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    std::uint32_t point = unit(at);
    if (point >= 0xD800 && point < 0xE000) {  // must be a high surrogate
      const std::uint32_t low = at + 2 < bytes.size() ? unit(at += 2) : 0;
      if (point >= 0xDC00 || low < 0xDC00 || low >= 0xE000) return {};
      point = 0x10000 + ((point - 0xD800) << 10) + (low - 0xDC00);
    }
    append_utf8(text, point);
  }
  return text;
}

}  // namespace starling::os
