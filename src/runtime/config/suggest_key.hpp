#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace starling::runtime {

/// The keys that may be meant by a name that is none: one of them misspelt, one without its section, or what other
/// stores call it. None if nothing is near.
std::vector<std::string_view> meant_keys(std::string_view name);

/// The end of a sentence: "; did you mean 'node.data_dir'?".
std::string ask_whether_meant(std::string_view name);

}  // namespace starling::runtime
