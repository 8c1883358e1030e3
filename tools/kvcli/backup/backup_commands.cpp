#include <fmt/format.h>
#include <unistd.h>

#include <csignal>

#include "backup/archive.hpp"
#include "backup/backup.hpp"
#include "backup/export_file.hpp"
#include "backup/rotation.hpp"
#include "backup/saved_users.hpp"
#include "base/words.hpp"
#include "kvcli/backup/commands.hpp"
#include "kvcli/backup/console.hpp"
#include "kvcli/backup/key_flags.hpp"
#include "kvcli/documents/administration.hpp"
#include "kvcli/output/output.hpp"

namespace starling::cli {
namespace {

std::string format_counts(const backup::Metadata& metadata) {
  const backup::Counts& counts = metadata.counts;
  return fmt::format(
      "{}{}, {}{}{}", backup::count_keys(counts.all_keys()),
      counts.all_keys() > counts.keys ? fmt::format(" ({} atomic)", counts.all_keys() - counts.keys) : "",
      counts.all_items() > 0 ? backup::count_items(counts.all_items()) + ", " : "", bytes_in_words(counts.bytes),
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

std::string describe_backup(const backup::Metadata& taken, std::string_view place) {
  return fmt::format("{} in {}{}{}", format_counts(taken), place,
                     taken.encrypted() ? ", " + security::describe_encryption(taken.recipients) : "",
                     taken.base ? ": the changes since the backup of " + taken.base->begun : "");
}

ExitCode run_backup_job(Session& session, const std::function<backup::Outcome<>(const backup::Environment&)>& job) {
  if (session.settings.bucket_chosen) say("A backup holds all buckets, despite --bucket: 'kvcli export' saves one.");
  return run_job(session, {}, job);
}

ExitCode run_stream(Session& session, const backup::BackupOptions& options) {
  if (options.base || !options.share.empty() || options.resume)
    return report_usage(
        "a backup to standard output is always a new, full one: --incremental, --share and --resume need a directory");
  if (isatty(STDOUT_FILENO) == 1)
    return report_usage("a backup is binary: redirect standard output, or name a directory");
  (void)std::signal(SIGPIPE, SIG_IGN);  // a reader that has failed gets a message
  return run_backup_job(session, [&](const backup::Environment& environment) {
    return backup::File::open("-", "ae")
        .and_then([&](backup::File output) { return backup::stream_backup(environment, options, std::move(output)); })
        .transform([&](const backup::Metadata& taken) {
          environment.observer.note(describe_backup(taken, "standard output"));
        });
  });
}

ExitCode run_backup(Session& session, const backup::BackupOptions& options) {
  if (options.directory == "-") return run_stream(session, options);
  return run_backup_job(session, [&](const backup::Environment& environment) -> backup::Outcome<> {
    if (auto checked = check_shared_cluster(environment.client, options.share); !checked) return checked;
    const auto taken = backup::take_backup(environment, options);
    if (!taken) return std::unexpected(taken.error());
    environment.observer.note(describe_backup(*taken, options.directory));
    return {};
  });
}

ExitCode run_rotate(Session& session, const backup::RotationOptions& options) {
  if (options.keep == 0) return report_usage("--keep must be at least 1");
  return run_backup_job(session, [&](const backup::Environment& environment) -> backup::Outcome<> {
    const auto taken = backup::rotate_backups(environment, options);
    if (!taken) return std::unexpected(taken.error());
    const std::string path = taken->directory;
    environment.observer.note(describe_backup(taken->metadata, path));
    if (session.settings.format == Format::json)
      print_as<documents::WrittenFile>(path);
    else
      print_line(path);
    return {};
  });
}

constexpr std::string_view checksums_only =
    "the checksums match, but the content was NOT checked: that needs the private key, with --decrypt-with FILE";

ExitCode run_keygen(Session& session, const std::string& path) {
  const auto fingerprint = backup::create_key_files(path);
  if (!fingerprint) return Console().finish(std::unexpected(fingerprint.error()));
  if (session.settings.format == Format::json)
    print_as<documents::WrittenFile>(path,
                                     documents::FileFacts{.public_file = path + ".pub", .fingerprint = *fingerprint});
  else
    print_line(
        fmt::format("Wrote backup key {0} to {1}, and its public key to {1}.pub.\n"
                    "Copy only {1}.pub to the host that takes backups. Without {1}, nobody can restore them.",
                    *fingerprint, path));
  return ExitCode::ok;
}

ExitCode run_decrypt(const std::string& path, const backup::FileKeys& keys) {
  auto input = os::LineReader::open(path, os::LineReader::Gzip::decompress);
  if (!input) return Console().finish(backup::usage_error(input.error()));
  auto output = backup::File::open("-", "ae");
  const auto outcome =
      output ? backup::decrypt_export(path, *std::move(input), keys, &*output) : std::unexpected(output.error());
  return Console().finish(outcome);
}

ExitCode verify_export(const std::string& path, os::LineReader input, const backup::FileKeys& keys) {
  const auto outcome = backup::decrypt_export(path, std::move(input), keys, nullptr);
  if (outcome) say(fmt::format("an encrypted export: {}", keys.decrypts() ? "whole and sound" : checksums_only));
  return Console().finish(outcome);
}

ExitCode verify_chain(const backup::Outcome<backup::Chain>& chain, const backup::FileKeys& keys) {
  Console console;
  if (!chain) return console.finish(std::unexpected(chain.error()));
  for (const auto& [path, older] : std::span(*chain).subspan(1))
    console.note(fmt::format("needs the {} backup of {} in {}", older.base ? "incremental" : "full", older.begun,
                             path.string()));
  const auto verified = backup::verify_backup(*chain, console);
  if (!verified) return console.finish(std::unexpected(verified.error()));
  const backup::Metadata& found = *verified;
  if (keys.decrypts() && !found.encrypted()) console.note("the backup is NOT encrypted");
  if (found.locked())
    console.note(fmt::format("{}: {}", security::describe_encryption(found.recipients), checksums_only));
  const std::string verdict =
      found.may_lack_writes()
          ? fmt::format(
                "undamaged, but acknowledged writes may be missing: it read {} of the {} replicas needed to find all",
                found.r, found.r_needed)
      : found.locked() ? "undamaged"
                       : "whole and sound";
  console.note(fmt::format("{} of cluster {}, begun at {}: {}",
                           found.locked() ? bytes_in_words(found.counts.bytes) : format_counts(found), found.cluster,
                           found.begun, verdict));
  return ExitCode::ok;
}

ExitCode run_verify(const std::string& path, const backup::FileKeys& keys) {
  if (!backup::names_stream(path)) return verify_chain(backup::load_chain(path, keys), keys);
  auto input = backup::open_stream(path);
  if (!input) return Console().finish(std::unexpected(input.error()));
  if (!backup::is_archive(*input)) return verify_export(path, *std::move(input), keys);
  return verify_chain(backup::open_archive(path, *std::move(input), keys), keys);
}

void add_rate(CLI::App* command, std::uint64_t& rate) {
  command->add_option("--rate", rate, "Limit in bytes per second, like 20MB")
      ->transform(CLI::AsSizeValue(true))
      ->type_name("BYTES");
}

void add_rotate_command(const Builder& build, CLI::App& save) {
  auto options = std::make_shared<backup::RotationOptions>();
  auto directory = std::make_shared<std::string>();
  CLI::App* rotate = add_encrypting_command(
      build, save, "rotate", "Take the next backup of a schedule, delete old ones, and print the new one's path",
      [=](const backup::FileKeys& keys) {
        std::error_code ignored;
        options->directory = std::filesystem::absolute(*directory, ignored);
        options->keys = keys;
        return run_rotate(build.session, *options);
      });
  rotate->add_option("directory", *directory, "The directory for the scheduled backups of this cluster")
      ->required()
      ->type_name("DIRECTORY");
  add_decimal<std::size_t>(rotate, "--keep", options->keep, "Keep this many full backups, with their increments")
      ->required();
  add_decimal<std::size_t>(rotate, "--increments", options->increments,
                           "Take this many incremental backups after each full one [0]");
  add_rate(rotate, options->rate);
  for (CLI::Option* option : save.get_options())
    if (option != save.get_help_ptr()) rotate->excludes(option);
}

}  // namespace

void add_backup_commands(const Builder& build) {
  auto out = std::make_shared<backup::BackupOptions>();
  CLI::App* save = add_encrypting_command(build, build.app, "backup", "Back up the running cluster",
                                          [=](const backup::FileKeys& keys) {
                                            if (out->directory.empty()) throw CLI::RequiredError("directory");
                                            out->keys = keys;
                                            return run_backup(build.session, *out);
                                          });
  save->add_option("directory", out->directory,
                   "A new directory, or that of an interrupted backup; '-' writes a tar archive to standard output")
      ->type_name("DIRECTORY");
  add_rate(save, out->rate);
  save->add_option("--share", out->share, "Hard-link unchanged files of this older backup")->type_name("DIRECTORY");
  save->add_option_function<std::string>(
          "--incremental", [out](const std::string& base) { out->base = base; },
          "Save only the changes since this older backup, which a restore then needs")
      ->type_name("DIRECTORY")
      ->excludes("--share");
  save->add_flag("--resume", out->resume, "Continue an interrupted backup even if it is over 12 hours old");

  add_rotate_command(build, *save);

  auto path = std::make_shared<std::string>();
  CLI::App* verify = add_decrypting_command(build, *save, "verify", "Check that every value in a backup is readable",
                                            [path](const backup::FileKeys& keys) { return run_verify(*path, keys); });
  verify
      ->add_option("directory", *path,
                   "The backup's directory or archive, or an encrypted export; '-' reads standard input")
      ->required()
      ->type_name("DIRECTORY");
  CLI::App* keygen =
      build.command(*save, "keygen", "Create a key pair for encrypted backups and exports", path, run_keygen);
  keygen->add_option("file", *path, "A new file for the private key; FILE.pub gets the public key")
      ->required()
      ->type_name("FILE");
  CLI::App* decrypt = add_decrypting_command(build, *save, "decrypt", "Print the JSON lines of an encrypted export",
                                             [path](const backup::FileKeys& keys) { return run_decrypt(*path, keys); });
  decrypt->add_option("file", *path, "The export; '-' reads standard input")->required()->type_name("FILE");
  for (CLI::App* command : {verify, keygen, decrypt}) command->excludes(save->get_option("--encrypt-to"));

  add_restore_command(build);
}

}  // namespace starling::cli
