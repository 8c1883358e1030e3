#include "kvcli/parsing/grammar_builder.hpp"

namespace starling::cli {

void require_command(CLI::App& app) {
  app.require_subcommand(0, 1);
  app.callback([&app] {
    if (app.get_subcommands().empty()) throw CLI::RequiredError("A command");
  });
}

CLI::App* add_group(CLI::App& parent, const std::string& name, const std::string& help) {
  CLI::App* group = parent.add_subcommand(name, help)->fallthrough();
  require_command(*group);
  return group;
}

}  // namespace starling::cli
