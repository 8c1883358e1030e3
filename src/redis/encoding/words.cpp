#include "redis/encoding/words.hpp"

#include <charconv>

namespace starling::redis {

std::optional<std::int64_t> to_integer(BytesView text) {
  constexpr std::size_t bytes_max = 20;
  if (text.size() > bytes_max) return std::nullopt;
  if (text.starts_with("-0") || (text.starts_with('0') && text.size() > 1)) return std::nullopt;
  std::int64_t number = 0;
  const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), number);
  return fault == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

Bytes lowercase(BytesView word) {
  Bytes lower(word);
  for (char& letter : lower)
    if (letter >= 'A' && letter <= 'Z') letter += 'a' - 'A';
  return lower;
}

}  // namespace starling::redis
