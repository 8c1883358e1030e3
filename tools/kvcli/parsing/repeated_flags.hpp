#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace starling::cli {

/// Keeps repeatable flags from swallowing a command's arguments.
///
/// `-b a c` is short for `-b a -b c`, but in `export -b a c` the last word could also be the file. Returns the words
/// with the flag repeated before each further value, and makes the grammar's repeatable flags take one word each.
/// Throws CLI::ValidationError if a word could be either a value or an argument.
std::vector<std::string> repeat_flags(CLI::App& grammar, const std::vector<std::string>& words);

}  // namespace starling::cli
