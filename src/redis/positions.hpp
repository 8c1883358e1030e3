#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace starling::redis {

/// The positions from `first` up to, but without, `last`.
struct Positions {
  std::size_t first{};
  std::size_t last{};

  /// Takes Redis's indexes, which are inclusive, and count from the end if they are negative.
  static Positions in_collection(std::int64_t start, std::int64_t end, std::int64_t length) {
    start = std::max<std::int64_t>(start < 0 ? start + length : start, 0);
    end = std::min(end < 0 ? end + length : end, length - 1);
    if (start > end) return {};
    return {static_cast<std::size_t>(start), static_cast<std::size_t>(end + 1)};
  }
  /// Here an end before the first position means the first.
  static Positions in_string(std::int64_t start, std::int64_t end, std::int64_t length) {
    return in_collection(start, std::max(end, -length), length);
  }

  std::size_t size() const { return last - first; }
  std::size_t nth(std::size_t n, bool backwards) const { return backwards ? last - 1 - n : first + n; }
  /// Skips `offset` positions from one end, and returns up to `count` of the next.
  Positions part(std::size_t offset, std::size_t count, bool backwards) const {
    offset = std::min(offset, size());
    count = std::min(count, size() - offset);
    const std::size_t begin = backwards ? last - offset - count : first + offset;
    return {begin, begin + count};
  }
};

}  // namespace starling::redis
