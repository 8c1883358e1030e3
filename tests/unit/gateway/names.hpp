#pragma once

#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

namespace starling::gateway {

/// A list of names, written with spaces between them.
struct Names : std::vector<std::string> {
  Names() = default;
  Names(const char* text) {
    std::istringstream words(text);
    for (std::string word; words >> word;) push_back(word);
  }

  bool contains(std::string_view name) const { return std::ranges::find(*this, name) != end(); }
};

}  // namespace starling::gateway
