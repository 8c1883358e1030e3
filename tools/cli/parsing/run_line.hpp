#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "cli/exit_code.hpp"

namespace starling::cli {

/// Runs one line's command, or says what is wrong with it. 'help COMMAND' is 'COMMAND --help'. The grammar leaves in
/// `exit_code` what the command came to.
void run_line(CLI::App& grammar, ExitCode& exit_code, std::vector<std::string> words);

}  // namespace starling::cli
