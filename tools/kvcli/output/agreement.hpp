#pragma once

#include <string>

#include "kvcli/output/exit_code.hpp"

/// Confirmation prompts for irreversible commands.
namespace starling::cli {

/// Prompts and returns the typed line, or an empty string at end of input.
std::string prompt_for(const std::string& question);

/// Returns ok if the user types "yes". Without a terminal, fails and suggests `--yes`.
ExitCode ask_to_go_on();

}  // namespace starling::cli
