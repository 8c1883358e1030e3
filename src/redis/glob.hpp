#pragma once

#include "base/bytes.hpp"

namespace starling::redis {

/// Matches Redis's patterns: *, ?, [a-z], [^a] and backslash escapes. Unlike fnmatch(), it accepts zero bytes.
bool glob_matches(BytesView pattern, BytesView text);
/// Returns a prefix that all matches have.
BytesView glob_prefix(BytesView pattern);

}  // namespace starling::redis
