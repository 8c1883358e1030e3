#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace starling::cli {

/// Where the next word of a line stands, by the words before it.
struct Place {
  CLI::App* command{};            ///< the last one named
  const CLI::Option* value_of{};  ///< what takes the next word: a flag that still lacks its value, or an argument
  bool may_be_flag{};             ///< the next word may be a flag, or a command where there are any
  bool may_be_command{};
};

/// Sets what the grammar's own flags set, like --node and --bucket, as it comes past them. Wrong values are passed
/// over.
Place place_after(CLI::App& grammar, const std::vector<std::string>& words);

/// What stands for the value of a flag or an argument in the help: "table|json|raw", "KEY", "HOST:PORT".
std::string form_of(const CLI::Option& option);

}  // namespace starling::cli
