#include "cli/backup/backup.hpp"
#include "cli/backup/bucket_flags.hpp"

/// backup and restore.
namespace starling::cli {

void add_backup_commands(const Builder& build) {
  auto out = std::make_shared<BackupArguments>();
  CLI::App* backup =
      build.app.add_subcommand("backup", "Save all that the cluster holds, while it serves")->fallthrough();
  backup->add_option("directory", out->directory, "A new one, or that of a backup that was interrupted")
      ->type_name("DIRECTORY");
  backup->add_option("--rate", out->rate, "At most so many bytes per second, like 20MB")
      ->transform(CLI::AsSizeValue(true))
      ->type_name("BYTES");
  backup->add_option("--share", out->older, "An older backup on the same disk: what is the same takes no room twice")
      ->type_name("DIRECTORY");
  backup->callback([backup, out, build] {
    if (!backup->get_subcommands().empty()) return;
    if (out->directory.empty()) throw CLI::RequiredError("directory");
    build.exit_code = take_backup(build.session, *out);
  });
  auto verified = std::make_shared<std::string>();
  build
      .command<std::string>(*backup, "verify", "Read a whole backup, and tell whether it is sound", verified,
                            verify_backup)
      ->add_option("directory", *verified, "Its directory")
      ->required()
      ->type_name("DIRECTORY");

  auto in = std::make_shared<RestoreArguments>();
  auto in_to = std::make_shared<std::vector<std::string>>();
  CLI::App* restore =
      build.command(build.app, "restore", "Give a cluster what a backup has and the cluster lacks", [build, in, in_to] {
        in->buckets = buckets_of(build, *in_to);
        return restore_backup(build.session, *in);
      });
  restore->add_option("directory", in->directory, "Where the backup is")->required()->type_name("DIRECTORY");
  restore->add_option("--prefix", in->prefix, "Only keys that begin so");
  restore->add_flag("--replace", in->replace,
                    "Each key that had a value then has it again, though it was written or deleted since");
  restore->add_flag("--yes", in->yes, "Do not ask before that");
  add_buckets(restore, *in_to);
}

}  // namespace starling::cli
