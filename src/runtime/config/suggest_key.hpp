#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace starling::runtime {

/// Returns the keys that resemble an unknown name: by spelling, without the section, or as another store's name for
/// them.
std::vector<std::string_view> suggested_keys(std::string_view name);

/// Returns the end of an error message, such as "; did you mean 'node.data_dir'?".
std::string key_suggestion(std::string_view name);

}  // namespace starling::runtime
