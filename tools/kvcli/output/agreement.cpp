#include "kvcli/output/agreement.hpp"

#include <unistd.h>

#include <cstdio>
#include <iostream>

#include "kvcli/output/output.hpp"

namespace starling::cli {

std::string prompt_for(const std::string& question) {
  std::fflush(stdout);
  say_bytes(escape_for(stderr, question, "\n"));
  std::string answer;
  std::getline(std::cin, answer);
  return answer;
}

ExitCode ask_to_go_on() {
  if (isatty(STDIN_FILENO) == 0) return report_usage("cannot ask for confirmation without a terminal: pass --yes");
  if (prompt_for("Go on? Only 'yes' does it: ") == "yes") return ExitCode::ok;
  say("Nothing was changed.");
  return ExitCode::error;
}

}  // namespace starling::cli
