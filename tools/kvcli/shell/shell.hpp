#pragma once

#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

/// Builds the grammar for one line. Parsing runs the command and sets `exit_code`.
using MakeGrammar = std::unique_ptr<CLI::App> (*)(Session& session, ExitCode& exit_code);

/// Commands line by line: from a prompt with history and completion, or, where standard input is no
/// terminal, from there. Comes to what the last failed command came to.
ExitCode run_shell(Session& session, MakeGrammar grammar);

/// Adds `use`, which changes the session's bucket.
void add_use_command(const Builder& build);

}  // namespace starling::cli
