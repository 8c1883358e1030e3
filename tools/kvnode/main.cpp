#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/printable.hpp"
#include "runtime/config/config.hpp"
#include "runtime/config/environment.hpp"
#include "runtime/config/settings_help.hpp"
#include "runtime/disk/convert_storage.hpp"
#include "runtime/disk/storage_location.hpp"
#include "runtime/launcher.hpp"
#include "runtime/process/process.hpp"
#include "runtime/serve.hpp"
#include "security/cluster_key.hpp"
#include "security/secret.hpp"

/// kvnode: one node of a Starling cluster.

namespace {

int convert(const starling::runtime::Settings& settings, starling::runtime::EngineKind to) {
  constexpr std::uint64_t rows_per_line = 1'000'000;
  std::uint64_t told = 0;
  starling::runtime::make_files_private();
  const auto converted = starling::runtime::convert_storage(settings, to, [&](std::uint64_t rows) {
    if (rows / rows_per_line == told) return;
    told = rows / rows_per_line;
    fmt::print(stderr, "{} million rows copied or compared\n", told);
  });
  if (!converted) {
    fmt::print(stderr, "kvnode: {}\n", converted.error().message);
    return 1;
  }
  fmt::print("{}\n", *converted);
  return 0;
}

/// Converts the directories of the machine's nodes in turn. Skips those of further nodes that have never run.
int convert_all(const starling::runtime::Settings& machine, const starling::runtime::Layout& layout,
                starling::runtime::EngineKind to) {
  for (const std::uint32_t number : layout.numbers) {
    const auto settings = starling::runtime::node_settings(machine, number);
    if (number > 1 && !starling::runtime::has_engine_files(settings.node.data_dir)) continue;
    if (const int code = convert(settings, to); code != 0) return code;
  }
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("One node of a Starling cluster. Without options, a single-node store.", "kvnode");
  std::optional<std::string> file;
  bool print_config = false;
  app.add_option("--config", file, "The configuration file, in TOML")->type_name("FILE");
  app.add_flag("--print-config", print_config, "Print the effective configuration with comments, and exit")
      ->option_text(" ");  // in place of the list of flags that it excludes
  std::optional<starling::runtime::EngineKind> convert_to;
  const std::map<std::string, starling::runtime::EngineKind> engines{{"sqlite", starling::runtime::EngineKind::sqlite},
                                                                     {"log", starling::runtime::EngineKind::log}};
  app.add_option("--convert-storage", convert_to,
                 "Convert this node's data to the other storage engine, and exit. Repeat the command to resume")
      ->transform(CLI::CheckedTransformer(engines))
      ->option_text("sqlite|log");
  bool check = false;
  app.add_flag("--check", check, "Check the settings and the keys and certificates that they name, and exit")
      ->excludes("--print-config", "--convert-storage")
      ->option_text(" ");
  bool restored = false;
  app.add_flag("--restored", restored,
               "The data directory is a snapshot or an old copy: catch up with the other replicas before answering "
               "reads. Needed for one start only");
  app.set_version_flag("--version", "kvnode " STARLING_VERSION);
  app.footer(starling::runtime::help_for_keys());
  app.allow_extras();  // the keys: read_flags() knows them, and what was meant by a wrong one
  CLI11_PARSE(app, argc, argv);

  const std::vector<std::string> flags = app.remaining();
  auto settings = starling::runtime::load_settings(file, flags);
  if (!settings || print_config || check || convert_to)  // otherwise they go to the log, in its format
    for (const std::string& warning : starling::runtime::variable_warnings(starling::runtime::setting_variables()))
      fmt::print(stderr, "kvnode: {}\n", warning);
  if (!settings) {
    fmt::print(stderr, "kvnode: {}\n", starling::security::hide_secrets(settings.error().message));
    return 2;
  }
  if (print_config) {
    // A key file is not opened, because the configuration may be meant for another machine.
    if (const std::string& key = settings->security.cluster_key; starling::security::is_content(key))
      if (const auto keys = starling::security::read_cluster_keys(key); !keys) {
        fmt::print(stderr, "kvnode: security.cluster_key: {}\n", keys.error().message);
        return 2;
      }
    fmt::print("{}", starling::runtime::commented_configuration(*settings));
    return 0;
  }
  const auto layout = starling::runtime::find_layout(*settings);
  if (!layout) {
    fmt::print(stderr, "kvnode: {}\n", starling::printable(layout.error().message));
    return 2;
  }
  if (convert_to) return convert_all(*settings, *layout, *convert_to);
  settings->restored = restored;
  const auto again = [&] { return starling::runtime::load_settings_again(file, flags); };
  const auto served = check                        ? starling::runtime::check_credentials(*settings)
                      : layout->numbers.size() > 1 ? starling::runtime::launch_nodes(*settings, *layout, again)
                                                   : starling::runtime::serve(*settings, again);
  if (!served) {
    fmt::print(stderr, "kvnode: {}\n", starling::printable(served.error().message));
    return 1;
  }
  return 0;
}
