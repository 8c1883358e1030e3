#include <fmt/format.h>

#include "backup/backup.hpp"
#include "backup/saved_users.hpp"
#include "base/words.hpp"
#include "cli/agreement.hpp"
#include "cli/backup/console.hpp"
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
    environment.observer.note(fmt::format("{} in {}", format_counts(*taken), options.directory));
    return {};
  });
}

ExitCode run_verify(Session& /*session*/, const std::string& directory) {
  Console console;
  const auto found = backup::verify_backup(directory, console);
  if (!found) return console.finish(std::unexpected(found.error()));
  const std::string verdict =
      found->r < found->r_needed
          ? fmt::format(
                "undamaged, but acknowledged writes may be missing: it read {} of the {} replicas needed to find all",
                found->r, found->r_needed)
          : "whole and sound";
  console.note(
      fmt::format("{} of cluster {}, begun at {}: {}", format_counts(*found), found->cluster, found->begun, verdict));
  return ExitCode::ok;
}

struct RestoreArguments {
  backup::RestoreOptions options;
  std::vector<std::string> buckets;
  bool yes{};
};

/// Says what the restore will do, and asks for confirmation if it discards values.
ExitCode announce_restore(const backup::Metadata& metadata, const std::string& cluster,
                          const RestoreArguments& arguments) {
  const bool same = metadata.cluster == cluster;
  say(fmt::format("the backup of {} with {} keys, of {} cluster, {}", metadata.begun,
                  metadata.counts.keys + metadata.counts.atomic, same ? "this" : "another", metadata.cluster));
  if (metadata.r < metadata.r_needed)
    say(fmt::format("Acknowledged writes may be missing: it read {} of the {} replicas needed to find all.", metadata.r,
                    metadata.r_needed));
  if (!arguments.options.replace) {
    say(same
            ? "Keys that were written or deleted since stay as they are: only --replace restores them."
            : fmt::format("Keys that also exist in cluster {} get the saved values as siblings. Between a fork and its "
                          "origin, saved values replace inherited ones, but keys deleted before the backup usually "
                          "stay: it has only the deletes whose tombstones still existed.",
                          cluster));
    if (metadata.counts.atomic > 0)
      say(same
              ? "Atomic keys keep their newer values, but deleted ones return."
              : "Atomic keys that exist in this cluster keep their values, even older ones; absent ones are restored.");
    return ExitCode::ok;
  }
  say("Keys written since LOSE their new values, and deleted keys return. Keys that are not in the backup stay.");
  return arguments.yes ? ExitCode::ok : ask_to_go_on();
}

/// Reports the keys that were not restored, by the reason.
void summarise_others(const backup::RestoreCounts& counts, backup::Observer& out) {
  const auto note = [&](std::uint64_t count, std::string_view of_one, std::string_view of_several) {
    if (count > 0) out.note(fmt::format("{} {}", backup::count_keys(count), count == 1 ? of_one : of_several));
  };
  note(counts.unchanged, "was there already", "were there already");
  note(counts.kept, "keeps a later write; --replace overwrites it", "keep later writes; --replace overwrites them");
  note(counts.deleted, "stays deleted; --replace brings it back", "stay deleted; --replace brings them back");
  note(counts.removed, "was deleted, as in the backup", "were deleted, as in the backup");
  note(counts.expired, "had expired", "had expired");
  if (counts.atomic_kept > 0)
    out.note(fmt::format("atomic keys that keep another value: {}; --replace overwrites them", counts.atomic_kept));
}

ExitCode run_restore(Session& session, const RestoreArguments& arguments) {
  const auto metadata = backup::load_metadata(arguments.options.directory);
  if (!metadata) return Console().finish(std::unexpected(metadata.error()));
  const auto ring = session.client().and_then([](api::Client* client) { return client->ring(); });
  if (!ring) return report(ring.error());
  if (const ExitCode agreed = announce_restore(*metadata, ring->cluster_id, arguments); agreed != ExitCode::ok)
    return agreed;
  return run_job(session, arguments.options.buckets, [&](const backup::Environment& environment) -> backup::Outcome<> {
    backup::RestoreCounts counts;
    const auto keys = backup::restore_backup(environment, *metadata, arguments.options, ring->cluster_id, counts);
    backup::Observer& observer = environment.observer;
    if (session.settings.format == Format::json)
      print_json({{"restored", counts.restored},
                  {"unchanged", counts.unchanged},
                  {"kept", counts.kept + counts.atomic_kept},
                  {"still_deleted", counts.deleted},
                  {"removed", counts.removed},
                  {"expired", counts.expired}});
    if (!keys && (observer.cancelled() || keys.error().kind == backup::Failure::Kind::cluster)) {
      if (metadata->users > 0) observer.note(backup::count_users(metadata->users) + " not restored: they come last");
      return std::unexpected(keys.error());
    }
    keys ? observer.note(backup::count_keys(counts.restored) + " restored") : observer.skipped(keys.error());
    summarise_others(counts, observer);
    const bool selects = arguments.options.buckets.has_value() || !arguments.options.prefix.empty();
    if (keys && selects && counts == backup::RestoreCounts{})
      observer.note("the backup has no key with that bucket and prefix");
    if (const auto buckets = backup::restore_buckets(environment, *metadata, arguments.options, ring->cluster_id);
        !buckets)
      observer.skipped(buckets.error());
    return backup::restore_users(environment, *metadata, arguments.options, ring->cluster_id);
  });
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

  auto in = std::make_shared<RestoreArguments>();
  CLI::App* restore = build.command(build.app, "restore", "Restore a backup into the cluster", [build, in] {
    in->options.buckets = buckets_of(build, in->buckets);
    return run_restore(build.session, *in);
  });
  restore->add_option("directory", in->options.directory, "The backup")->required()->type_name("DIRECTORY");
  tools::add_flag(*restore, protocol::prefix, in->options.prefix);
  restore->add_flag("--replace", in->options.replace, "Undo later writes and deletes of the saved keys");
  CLI::Option* users = restore->add_flag_callback(
      "--users", [in] { in->options.users = true; },
      "Add the saved users that the cluster lacks, even removed ones [only to another cluster without users]");
  restore
      ->add_flag_callback(
          "--no-users", [in] { in->options.users = false; }, "Add no users")
      ->excludes(users);
  restore->add_flag("--yes", in->yes, "Do not ask for confirmation");
  add_buckets(restore, in->buckets);
}

}  // namespace starling::cli
