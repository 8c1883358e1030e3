#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace starling::cli {

/// Returns the entry of `names` that `word` is a synonym or misspelling of, or an empty string.
std::string closest_name(std::string_view word, const std::vector<std::string>& names);

}  // namespace starling::cli
