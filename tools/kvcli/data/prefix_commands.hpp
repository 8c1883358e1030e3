#pragma once

#include <optional>
#include <string>

#include "kvcli/parsing/grammar_builder.hpp"

/// count, delete --prefix and bucket clear. They hold one page of names at a time, and read no values.
namespace starling::cli {

struct Confirmation {
  bool dry_run{};
  bool yes{};

  bool asks() const { return !yes && !dry_run; }
};

struct PrefixArguments : Confirmation {
  std::optional<std::string> bucket;  ///< unset: that of --bucket
  std::string prefix;
  bool atomic{};  ///< includes atomic keys; otherwise their number is only reported
  bool items{};   ///< includes the items of all collections; otherwise they are only mentioned
  bool sloppy{};
};

void add_count_command(const Builder& build);
/// Deletes each key as it was listed, so that a value written since then stays.
ExitCode delete_matching(Session& session, api::Client& client, const PrefixArguments& arguments);

/// Returns -r, or else as many replicas as a backup reads: the default for reads may miss some keys.
api::Result<api::Level> complete_read_level(const Session& session, api::Client& client, const std::string& bucket);
/// Returns text like: with prefix "a" in bucket "b".
std::string describe_selection(const std::string& bucket, const std::string& prefix);

/// Adds --dry-run and --yes.
void add_confirmation_flags(CLI::App* command, Confirmation& arguments);

}  // namespace starling::cli
