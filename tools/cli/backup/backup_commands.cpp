#include <fmt/format.h>

#include "backup/backup.hpp"
#include "backup/saved_users.hpp"
#include "base/words.hpp"
#include "cli/backup/console.hpp"
#include "cli/backup/restore_command.hpp"
#include "cli/output.hpp"

namespace starling::cli {
namespace {

std::string format_counts(const backup::Metadata& metadata) {
  const std::uint64_t atomic = metadata.counts.atomic;
  return fmt::format("{} keys{}, {}{}", metadata.counts.keys + atomic,
                     atomic > 0 ? fmt::format(" ({} atomic)", atomic) : "", bytes_in_words(metadata.counts.bytes),
                     metadata.users > 0 ? " and " + backup::count_users(metadata.users) : "");
}

/// Fails if --share names a backup of another cluster: a script would rotate it away for one of the wrong data.
backup::Outcome<> check_shared_cluster(api::Client& client, const std::string& share) {
  if (share.empty()) return {};
  const auto shared = backup::load_metadata(share);
  if (!shared) return {};  // a damaged backup must not prevent the next one
  const auto ring = client.ring();
  if (!ring) return backup::cluster_error(ring.error());
  if (ring->epoch == 0 || ring->cluster_id == shared->cluster) return {};
  return backup::usage_error(
      fmt::format("{} is a backup of cluster {}, but the node belongs to cluster {}, so nothing was saved: check that "
                  "the node has not lost its data, or omit --share for the first backup of a new cluster",
                  share, shared->cluster, ring->cluster_id));
}

ExitCode run_backup(Session& session, const backup::BackupOptions& options) {
  if (session.settings.bucket_chosen) say("A backup holds all buckets, despite --bucket: 'kvcli export' saves one.");
  return run_job(session, {}, [&](const backup::Environment& environment) -> backup::Outcome<> {
    if (auto checked = check_shared_cluster(environment.client, options.share); !checked) return checked;
    const auto taken = backup::take_backup(environment, options);
    if (!taken) return std::unexpected(taken.error());
    environment.observer.note(
        fmt::format("{} in {}{}", format_counts(*taken), options.directory,
                    taken->base ? ": the changes since the backup of " + taken->base->begun : ""));
    return {};
  });
}

ExitCode run_verify(Session& /*session*/, const std::string& directory) {
  Console console;
  const auto chain = backup::load_chain(directory);
  if (!chain) return console.finish(std::unexpected(chain.error()));
  for (const auto& [path, older] : std::span(*chain).subspan(1))
    console.note(fmt::format("needs the {} backup of {} in {}", older.base ? "incremental" : "full", older.begun,
                             path.string()));
  const auto counts = backup::verify_backup(*chain, console);
  if (!counts) return console.finish(std::unexpected(counts.error()));
  backup::Metadata found = chain->front().metadata;
  found.counts = *counts;
  const std::string verdict =
      found.may_lack_writes()
          ? fmt::format(
                "undamaged, but acknowledged writes may be missing: it read {} of the {} replicas needed to find all",
                found.r, found.r_needed)
          : "whole and sound";
  console.note(
      fmt::format("{} of cluster {}, begun at {}: {}", format_counts(found), found.cluster, found.begun, verdict));
  return ExitCode::ok;
}

}  // namespace

void add_backup_commands(const Builder& build) {
  auto out = std::make_shared<backup::BackupOptions>();
  CLI::App* save = build.app.add_subcommand("backup", "Back up the running cluster")->fallthrough();
  save->add_option("directory", out->directory, "A new directory, or that of an interrupted backup")
      ->type_name("DIRECTORY");
  save->add_option("--rate", out->rate, "Limit in bytes per second, like 20MB")
      ->transform(CLI::AsSizeValue(true))
      ->type_name("BYTES");
  save->add_option("--share", out->share, "Hard-link unchanged files of this older backup")->type_name("DIRECTORY");
  save->add_option_function<std::string>(
          "--incremental", [out](const std::string& base) { out->base = base; },
          "Save only the changes since this older backup, which a restore then needs")
      ->type_name("DIRECTORY")
      ->excludes("--share");
  save->add_flag("--resume", out->resume, "Continue an interrupted backup even if it is over 12 hours old");
  save->callback([save, out, build] {
    if (!save->get_subcommands().empty()) return;
    if (out->directory.empty()) throw CLI::RequiredError("directory");
    build.exit_code = run_backup(build.session, *out);
  });

  auto verified = std::make_shared<std::string>();
  CLI::App* verify =
      build.command(*save, "verify", "Check that every value in a backup is readable", verified, run_verify);
  verify->add_option("directory", *verified, "The backup")->required()->type_name("DIRECTORY");

  add_restore_command(build);
}

}  // namespace starling::cli
