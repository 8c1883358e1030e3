#pragma once

#include <cstdint>

#include "base/bytes.hpp"

namespace starling::redis {

/// Matches Redis's patterns: *, ?, [a-z], [^a] and backslash escapes. Unlike fnmatch(), it accepts zero bytes.
bool glob_matches(BytesView pattern, BytesView text);
/// Counts `steps_left` down, and gives up once it is negative.
bool glob_matches(BytesView pattern, BytesView text, std::int64_t& steps_left);
/// Returns a prefix that all matches have.
BytesView glob_prefix(BytesView pattern);

}  // namespace starling::redis
