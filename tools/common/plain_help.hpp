#pragma once

#include <memory>
#include <string>

#include <CLI/CLI.hpp>

namespace starling::tools {

/// Returns a help formatter without CLI11's type names. Arguments are capitalised; flags show placeholder and default.
std::shared_ptr<CLI::Formatter> plain_help();

/// Returns an argument's name in the help, such as KEY.
std::string argument_name(const CLI::Option& argument);

}  // namespace starling::tools
