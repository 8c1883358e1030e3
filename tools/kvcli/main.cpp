#include "kvcli/grammar.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/parsing/run_line.hpp"

int main(int argc, char** argv) {
  using namespace starling::cli;
  reserve_standard_streams();
  Session session;
  ExitCode exit_code = ExitCode::ok;
  run_line(*program_grammar(session, exit_code), exit_code, {argv + 1, argv + argc});
  return static_cast<int>(exit_code);
}
