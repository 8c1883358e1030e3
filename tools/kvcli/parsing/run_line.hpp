#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "kvcli/output/exit_code.hpp"

namespace starling::cli {

/// Runs one command line or prints a usage error, and sets `exit_code`. 'help COMMAND' means 'COMMAND --help'.
void run_line(CLI::App& grammar, ExitCode& exit_code, std::vector<std::string> words);

}  // namespace starling::cli
