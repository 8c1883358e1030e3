#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace starling::cli {

/// Parses arguments literally. CLI11 alone would split '[a,b]' and drop '++'.
void parse_as_typed(CLI::App& grammar, std::vector<std::string> words);

}  // namespace starling::cli
