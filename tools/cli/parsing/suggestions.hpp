#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace starling::cli {

/// The one of `names` that was meant by a word that is none of them: the same in other stores, or spelled nearly so.
/// Empty if there is none.
std::string meant_by(std::string_view word, const std::vector<std::string>& names);

}  // namespace starling::cli
