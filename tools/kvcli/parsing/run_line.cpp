#include "kvcli/parsing/run_line.hpp"

#include <iostream>

#include "kvcli/output/output.hpp"
#include "kvcli/parsing/as_typed.hpp"

namespace starling::cli {

void run_line(CLI::App& grammar, ExitCode& exit_code, std::vector<std::string> words) {
  if (!words.empty() && words.front() == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  try {
    parse_as_typed(grammar, std::move(words));
  } catch (const CLI::ParseError& error) {
    if (grammar.exit(error, std::cout, std::cerr) != 0) exit_code = ExitCode::usage;
  }
  if (flush_output() || exit_code == ExitCode::error) return;
  say("kvcli: standard output cannot be written: the command ran, but its output is incomplete");
  // With these codes, a caller would use the output.
  if (exit_code == ExitCode::ok || exit_code == ExitCode::siblings || exit_code == ExitCode::not_found)
    exit_code = ExitCode::error;
}

}  // namespace starling::cli
