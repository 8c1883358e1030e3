#include "redis/glob.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace starling::redis {

namespace {

/// Each of these consumes one element of a pattern, and returns whether it matches the byte.
bool match_literal(BytesView& pattern, char byte) {
  const std::size_t at = pattern.size() > 1 && pattern.front() == '\\' ? 1 : 0;
  return std::exchange(pattern, pattern.substr(at + 1))[at] == byte;
}

bool match_range(BytesView& pattern, unsigned char byte) {
  const unsigned char from = pattern[0];
  const unsigned char to = pattern[2];
  pattern.remove_prefix(3);
  return byte >= std::min(from, to) && byte <= std::max(from, to);
}

bool match_class(BytesView& pattern, char byte, std::int64_t& steps_left) {
  const bool negated = pattern.starts_with("[^");
  pattern.remove_prefix(negated ? 2 : 1);
  bool found = false;
  for (; !pattern.empty() && pattern.front() != ']'; --steps_left) {
    const bool range = pattern.size() > 2 && pattern[0] != '\\' && pattern[1] == '-';
    found |= range ? match_range(pattern, byte) : match_literal(pattern, byte);
  }
  if (!pattern.empty()) pattern.remove_prefix(1);
  return found != negated;
}

bool match_element(BytesView& pattern, char byte, std::int64_t& steps_left) {
  if (pattern.front() == '[') return match_class(pattern, byte, steps_left);
  return match_literal(pattern, pattern.front() == '?' ? '?' : byte);
}

}  // namespace

bool glob_matches(BytesView pattern, BytesView text) {
  std::int64_t unlimited = INT64_MAX;
  return glob_matches(pattern, text, unlimited);
}

/// Backtracks only to the last star, so that no pattern takes exponential time.
bool glob_matches(BytesView pattern, BytesView text, std::int64_t& steps_left) {
  std::optional<BytesView> after_star;
  BytesView text_after_star;
  while (!text.empty()) {
    if (--steps_left < 0) return false;
    if (pattern.starts_with('*')) {
      after_star = pattern = pattern.substr(1);
      text_after_star = text;
    } else if (!pattern.empty() && match_element(pattern, text.front(), steps_left)) {
      text.remove_prefix(1);
    } else if (after_star) {
      pattern = *after_star;
      text = text_after_star = text_after_star.substr(1);
    } else {
      return false;
    }
  }
  for (; pattern.starts_with('*'); --steps_left) pattern.remove_prefix(1);
  return pattern.empty();
}

BytesView glob_prefix(BytesView pattern) { return pattern.substr(0, pattern.find_first_of("*?[\\")); }

}  // namespace starling::redis
