#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace starling::cli {

/// Parses words so that each value is what was typed. CLI11 itself takes '[a,b]' for two words, and ++ for none.
void parse_as_typed(CLI::App& grammar, std::vector<std::string> words);

}  // namespace starling::cli
