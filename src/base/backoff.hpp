#pragma once

#include <algorithm>
#include <cstdint>

#include "base/random.hpp"
#include "base/time.hpp"

namespace starling {

/// Returns the pause before another attempt: `first`, doubled for each of the `earlier_failures`, up to `longest`.
constexpr Duration backoff(Duration first, Duration longest, std::uint32_t earlier_failures) {
  for (; earlier_failures > 0 && first > Duration() && first < longest; --earlier_failures) first *= 2;
  return std::min(first, longest);
}

/// Returns between half of the pause and all of it, so that parties that have failed together do not retry together.
inline Duration with_jitter(Duration pause, Random& random) {
  return pause - Duration(random.below(static_cast<std::uint64_t>(pause.count() / 2) + 1));
}

}  // namespace starling
