#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace starling::cli {

/// The grammatical position of the next word on a command line.
struct Place {
  CLI::App* command{};            ///< the innermost subcommand
  const CLI::Option* value_of{};  ///< the flag or argument that takes the next word
  bool may_be_flag{};             ///< a flag or subcommand may follow
  bool may_be_command{};
  std::string first_argument;  ///< of the command
};

/// Returns the position after `words`. Applies global flags such as --node on the way, ignoring invalid values.
Place place_after(CLI::App& grammar, const std::vector<std::string>& words);

/// The roles of a whole command line's words, as CLI11 would assign them.
struct LineParts {
  struct Value {
    std::size_t index{};  ///< of the word
    const CLI::Option* flag{};
    const CLI::App* command{};  ///< the innermost one at that point
  };
  const CLI::App* command{};          ///< the innermost subcommand
  std::size_t arguments{};            ///< the number of its arguments
  std::vector<Value> further_values;  ///< the words that follow a flag's first value
};

LineParts parts_of(CLI::App& grammar, const std::vector<std::string>& words);

/// Returns an option's placeholder in the help: "table|json|raw", "KEY", "HOST:PORT".
std::string form_of(const CLI::Option& option);

/// Returns whether the help lists the command.
bool is_shown(const CLI::App* command);

/// Returns the names of the commands that the help lists.
std::vector<std::string> command_names(const CLI::App& grammar);

}  // namespace starling::cli
