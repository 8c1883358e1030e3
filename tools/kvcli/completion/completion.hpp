#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "kvcli/output/exit_code.hpp"
#include "kvcli/session/session.hpp"

namespace starling::cli {

/// One way in which a line can go on.
struct Candidate {
  std::string word;
  std::string help;
};
struct Candidates {
  std::vector<Candidate> words;
  bool files{};  ///< or any file: the shell knows them best
};

/// What can stand in the place of the last of `words`, which is begun or empty: commands, flags, and their values.
/// Nodes and keys are asked for at the nodes that the session or the line names, with no word if none answers at once.
Candidates candidates(CLI::App& grammar, Session& session, std::vector<std::string> words);

/// The same for a shell's script: lines of word, tab, help; or "files".
ExitCode print_candidates(CLI::App& grammar, Session& session, const std::vector<std::string>& words);

/// The script that makes a shell ask for them.
ExitCode print_completion(const std::string& shell);

}  // namespace starling::cli
