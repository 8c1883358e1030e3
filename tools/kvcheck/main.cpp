#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <nlohmann/json.hpp>

#include "common/version.hpp"
#include "kvcheck/judgement.hpp"

/// kvcheck: applies the simulator's rules to the history of a real cluster.

int main(int argc, char** argv) {
  namespace kvcheck = starling::kvcheck;
  CLI::App app("Checks a history written by kvchaos against Starling's guarantees.", "kvcheck");
  std::string path;
  bool as_json = false;
  app.add_option("HISTORY", path, "The history, in JSON Lines")->required()->type_name("");
  app.add_flag("--json", as_json, "Print the verdict as one JSON object");
  app.set_version_flag("--version", starling::tools::version_of("kvcheck"));
  app.footer("Exit status:\n0 passed, 1 failed, 2 wrong usage or an unusable file, 3 undecided.");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }

  std::ifstream file(path);
  if (!file || (file.peek() == EOF && file.bad())) {
    constexpr std::size_t name_max = 40;  // a longer argument could be a secret in the wrong place
    fmt::print(stderr, "kvcheck: cannot read {}: {}\n", path.size() <= name_max ? path : "the history",
               std::strerror(errno));
    return 2;
  }
  const auto run = kvcheck::read_recording(file);
  if (!run) {
    fmt::print(stderr, "kvcheck: {}, {}\n", path, run.error().message);
    return 2;
  }
  starling::sim::Coverage coverage;
  const nlohmann::json verdict = kvcheck::judge(*run, coverage);
  fmt::print("{}", as_json ? verdict.dump() + '\n' : kvcheck::text_of(verdict, coverage));
  if (verdict["verdict"] == "passed") return 0;
  return verdict["verdict"] == "failed" ? 1 : 3;
}
