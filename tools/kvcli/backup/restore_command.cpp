#include <fmt/format.h>

#include "backup/archive.hpp"
#include "backup/backup.hpp"
#include "backup/close_history.hpp"
#include "backup/saved_users.hpp"
#include "kvcli/backup/commands.hpp"
#include "kvcli/backup/console.hpp"
#include "kvcli/backup/key_flags.hpp"
#include "kvcli/documents/backup.hpp"
#include "kvcli/output/agreement.hpp"
#include "kvcli/output/output.hpp"

namespace starling::cli {
namespace {

using backup::count_keys_and_items;
using backup::FateCounts;
using backup::RestoreMode;

constexpr protocol::Option min_ttl_flag{
    .name = "min_ttl",
    .type = protocol::Type::ttl,
    .since = "0.5.0",
    .help = "Give every expiring value at least this TTL, even if it has already expired",
    .max = protocol::ttl_ms.max,
    .flag = "--min-ttl"};

struct RestoreArguments {
  backup::RestoreOptions options;
  std::vector<std::string> buckets;
  bool yes{};
  bool close{};
};

std::string selection_text(const backup::RestoreOptions& options) {
  std::string text = options.buckets ? "" : "ALL buckets";
  for (const std::string& bucket : options.buckets.value_or(std::vector<std::string>()))
    text += (text.empty() ? "bucket " : ", ") + backup::quote_key(bucket);
  if (!options.collection.empty()) text = "collection " + backup::quote_key(options.collection) + " of " + text;
  return options.prefix.empty() ? text : text + " under the prefix " + backup::quote_key(options.prefix);
}

/// Says what the restore will do, and asks for confirmation if it discards values.
ExitCode announce_restore(const backup::Metadata& metadata, const std::string& cluster,
                          const RestoreArguments& arguments) {
  const bool same = metadata.cluster == cluster;
  const std::string content =
      fmt::format(" with {} {}{}{}", metadata.counts.all_keys(), metadata.base ? "changed " : "",
                  metadata.counts.all_keys() == 1 ? "key" : "keys",
                  metadata.counts.all_items() > 0 ? " and " + backup::count_items(metadata.counts.all_items()) : "");
  // An archive has its counts at its end.
  say(fmt::format("the backup of {}{}, of {} cluster, {}", metadata.begun, metadata.input ? "" : content,
                  same ? "this" : "another", metadata.cluster));
  if (metadata.may_lack_writes())
    say(fmt::format("Acknowledged writes may be missing: it read {} of the {} replicas needed to find all.", metadata.r,
                    metadata.r_needed));
  if (arguments.options.dry_run) return ExitCode::ok;
  if (arguments.options.mode == RestoreMode::missing) {
    say("Absent keys return, even if they were deleted since. Keys that exist stay as they are.");
    return ExitCode::ok;
  }
  if (metadata.base && arguments.options.mode != RestoreMode::exact)
    say("What an older backup of this chain has restored here is brought up to date, deletes included.");
  if (arguments.options.mode == RestoreMode::join) {
    say(same
            ? "Keys that were written or deleted since stay as they are: only --replace restores them."
            : fmt::format("Keys that also exist in cluster {} get the saved values as siblings. Between a fork and its "
                          "origin, saved values replace inherited ones, but keys deleted before the backup usually "
                          "stay: it has only the deletes whose tombstones still existed.",
                          cluster));
    if ((metadata.counts.atomic > 0 || metadata.input) && arguments.options.collection.empty())
      say(same ? "Atomic keys keep their newer values, but deleted ones return."
               : "Atomic keys that clients wrote in this cluster keep their values, even older ones; absent ones are "
                 "restored.");
    return ExitCode::ok;
  }
  if (arguments.options.mode == RestoreMode::exact)
    say(
        fmt::format("In {} of cluster {}, keys that the backup lacks or that have expired in it are DELETED, keys "
                    "written since LOSE their new values, and deleted keys return. --dry-run counts them.",
                    selection_text(arguments.options), cluster));
  else
    say("Keys written since LOSE their new values, and deleted keys return. Keys that are not in the backup stay.");
  return arguments.yes ? ExitCode::ok : ask_to_go_on();
}

/// Reports the keys that were not restored, by the reason.
void summarise_others(const backup::RestoreCounts& counts, bool dry_run, backup::Observer& out) {
  const auto note = [&](std::uint64_t FateCounts::*fate, std::string_view of_one, std::string_view of_several) {
    const std::uint64_t count = counts.*fate;
    if (count > 0)
      out.note(fmt::format("{} {}", count_keys_and_items(count, counts.items.*fate), count == 1 ? of_one : of_several));
  };
  if (!dry_run) note(&FateCounts::unchanged, "was there already", "were there already");
  note(&FateCounts::kept, "keeps a later write; --replace overwrites it",
       "keep later writes; --replace overwrites them");
  note(&FateCounts::deleted, "stays deleted; --replace brings it back", "stay deleted; --replace brings them back");
  if (!dry_run) note(&FateCounts::removed, "was deleted, as in the backup", "were deleted, as in the backup");
  note(&FateCounts::expired, "had expired; --min-ttl brings it back", "had expired; --min-ttl brings them back");
  const auto nouns = [&](std::uint64_t FateCounts::*fate) {
    return counts.items.*fate == 0 ? "keys" : counts.items.*fate == counts.*fate ? "items" : "keys and items";
  };
  if (counts.atomic_outliving > 0)
    out.note(
        fmt::format("atomic {} that the backup deletes, but that were written here since or restored by a release "
                    "before 0.6.0: {}; they stay, and --exact removes them",
                    nouns(&FateCounts::atomic_outliving), counts.atomic_outliving));
  if (counts.atomic_kept > 0)
    out.note(fmt::format("atomic {} that keep another value: {}; --replace overwrites them",
                         nouns(&FateCounts::atomic_kept), counts.atomic_kept));
}

std::string dry_run_text(const backup::RestoreCounts& counts) {
  return fmt::format("Dry run: {} would be created, {} changed, {} removed and {} left.",
                     count_keys_and_items(counts.created, counts.items.created), counts.changed, counts.removed,
                     counts.unchanged + counts.kept + counts.atomic_kept);
}

backup::Outcome<> restore_all(const backup::Environment& environment, backup::Chain& chain,
                              const backup::RestoreOptions& options, const std::string& cluster, Format format) {
  const backup::Metadata& metadata = chain.front().metadata;
  backup::Observer& observer = environment.observer;
  backup::RestoreCounts counts;
  const auto keys = backup::restore_backup(environment, chain, options, cluster, counts);
  if (format == Format::json) print_as<documents::Restore>(counts);
  if (!keys && (observer.cancelled() || keys.error().kind != backup::Failure::Kind::local ||
                options.mode == RestoreMode::exact || (metadata.input && !metadata.finished()))) {
    if (metadata.users > 0)
      observer.note(backup::count_users(metadata.users) + " not restored, because the keys are incomplete");
    return std::unexpected(keys.error());
  }
  if (!keys)
    observer.skipped(keys.error());
  else
    observer.note(options.dry_run ? dry_run_text(counts)
                                  : count_keys_and_items(counts.restored(), counts.items.restored()) + " restored");
  summarise_others(counts, options.dry_run, observer);
  if (keys && !options.has_everything() && counts == backup::RestoreCounts{})
    observer.note(options.collection.empty() ? "the backup has no key with that bucket and prefix"
                                             : "the backup has no item in " + selection_text(options));
  if (const auto buckets = backup::restore_buckets(environment, metadata, options, cluster); !buckets)
    observer.skipped(buckets.error());
  return backup::restore_users(environment, metadata, options, cluster);
}

/// Returns the chain of a backup that the keys can read, with its bucket defaults.
backup::Outcome<backup::Chain> open_chain(const backup::RestoreOptions& options, const backup::FileKeys& keys) {
  const std::string& path = options.directory;
  const auto open_archive = [&](os::LineReader input) { return backup::open_archive(path, std::move(input), keys); };
  auto chain =
      backup::names_stream(path) ? backup::open_stream(path).and_then(open_archive) : backup::load_chain(path, keys);
  if (!chain) return chain;
  backup::Metadata& metadata = chain->front().metadata;
  if (metadata.locked())
    return backup::missing_key_error(chain->front().directory.string(),
                                     security::describe_encryption(metadata.recipients));
  if (keys.decrypts() && !metadata.encrypted()) say("the backup is NOT encrypted");
  const auto loaded = backup::load_encrypted_buckets(chain->front().directory, metadata);
  if (loaded) return chain;
  const std::string fault = "the bucket defaults are lost: " + loaded.error().error.message;
  if (!options.keep_defaults || options.mode == RestoreMode::exact)
    return backup::local_error(fault + ". To restore the keys, pass --keep-defaults without --exact");
  say(fault);
  return chain;
}

ExitCode run_close(Session& session, bool yes) {
  say("This lets the cluster free the keys that were restored from other clusters. Afterwards, backups between it "
      "and those clusters may need --missing, --replace or --exact, and links between them are refused. Writes of a "
      "release before 0.7.0 that only a removed node has can no longer come back.");
  if (const ExitCode agreed = yes ? ExitCode::ok : ask_to_go_on(); agreed != ExitCode::ok) return agreed;
  return run_job(session, {}, [](const backup::Environment& environment) {
    auto closed = backup::close_histories(environment);
    if (closed) environment.observer.note("all restored histories are closed");
    return closed;
  });
}

ExitCode run_restore(Session& session, const RestoreArguments& arguments, const backup::FileKeys& keys) {
  const backup::RestoreOptions& options = arguments.options;
  if (arguments.close) return run_close(session, arguments.yes);
  if (options.directory.empty()) return report_usage("directory is required");
  if (options.min_ttl && options.mode == RestoreMode::join)
    return report_usage("--min-ttl writes values anew: add --missing, --replace or --exact");
  auto chain = open_chain(options, keys);
  if (!chain) return Console().finish(std::unexpected(chain.error()));
  const auto ring = session.client().and_then([](api::Client* client) { return client->ring(); });
  if (!ring) return report(ring.error());
  if (const ExitCode agreed = announce_restore(chain->front().metadata, ring->cluster_id, arguments);
      agreed != ExitCode::ok)
    return agreed;
  return run_job(session, options.buckets, [&](const backup::Environment& environment) {
    return restore_all(environment, *chain, options, ring->cluster_id, session.settings.format);
  });
}

}  // namespace

void add_restore_command(const Builder& build) {
  auto in = std::make_shared<RestoreArguments>();
  CLI::App* restore = add_decrypting_command(build, build.app, "restore", "Restore a backup into the cluster",
                                             [build, in](const backup::FileKeys& keys) {
                                               in->options.buckets = buckets_of(build, in->buckets);
                                               return run_restore(build.session, *in, keys);
                                             });
  restore->add_option("directory", in->options.directory, "The backup's directory or archive; '-' reads standard input")
      ->type_name("DIRECTORY");
  tools::add_flag(*restore, protocol::prefix, in->options.prefix);
  restore->add_option("--collection", in->options.collection, "Only this collection; --prefix then selects sort keys")
      ->type_name("NAME")
      ->check([](const std::string& name) { return name.empty() ? "a collection's name must not be empty" : ""; });
  const auto add_mode = [&](const std::string& flag, RestoreMode mode, const std::string& help) {
    const auto choose = [in, mode] { in->options.mode = mode; };
    return restore->add_flag_callback(flag, choose, help);
  };
  add_mode("--missing", RestoreMode::missing, "Bring back absent keys, even deleted ones, and change no others");
  add_mode("--replace", RestoreMode::replace, "Undo later writes and deletes of the saved keys")->excludes("--missing");
  add_mode("--exact", RestoreMode::exact,
           "Make the data equal to the backup: like --replace, and delete all other keys")
      ->excludes("--missing", "--replace");
  tools::add_flag(*restore, min_ttl_flag, in->options.min_ttl);
  restore->add_flag("--keep-defaults", in->options.keep_defaults, "Leave the bucket defaults as they are");
  restore->add_flag("--dry-run", in->options.dry_run, "Count what would happen, and change nothing");
  CLI::Option* users = restore->add_flag_callback(
      "--users", [in] { in->options.users = true; },
      "Add the backup's users that the cluster lacks, even removed users. By default, users are restored only into a "
      "different cluster that has no users");
  restore
      ->add_flag_callback(
          "--no-users", [in] { in->options.users = false; }, "Add no users")
      ->excludes(users);
  add_buckets(restore, in->buckets);
  const std::vector<CLI::Option*> others = restore->get_options();
  CLI::Option* close = restore->add_flag(
      "--close", in->close, "Restore nothing, but let the cluster free the keys that earlier restores have brought");
  for (CLI::Option* other : others)
    if (other != restore->get_help_ptr()) close->excludes(other);
  restore->add_flag("--yes", in->yes, "Do not ask for confirmation");
}

}  // namespace starling::cli
