#pragma once

#include <optional>
#include <string>

#include "cli/parsing/grammar_builder.hpp"

/// count, delete --prefix and bucket clear. They hold one page of names at a time, and read no values.
namespace starling::cli {

struct PrefixArguments {
  std::optional<std::string> bucket;  ///< unset: that of --bucket
  std::string prefix;
  bool atomic{};  ///< includes atomic keys; otherwise their number is only reported
  bool sloppy{};
  bool dry_run{};
  bool yes{};
};

void add_count_command(const Builder& build);
/// Deletes each key as it was listed, so that a value written since then stays.
ExitCode delete_matching(Session& session, api::Client& client, const PrefixArguments& arguments);

/// Adds --dry-run and --yes.
void add_confirmation_flags(CLI::App* command, PrefixArguments& arguments);

}  // namespace starling::cli
