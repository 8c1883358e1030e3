#pragma once

#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

/// Commands line by line: from a prompt with history and completion, or, where standard input is no
/// terminal, from there. Comes to what the last failed command came to.
ExitCode run_shell(Session& session);

/// Adds `use`, which changes the session's bucket.
void add_use_command(const Builder& build);

}  // namespace starling::cli
