#include <fmt/format.h>
#include <unistd.h>

#include <map>

#include "backup/export.hpp"
#include "backup/import.hpp"
#include "kvcli/backup/commands.hpp"
#include "kvcli/backup/console.hpp"
#include "kvcli/backup/key_flags.hpp"
#include "kvcli/documents/backup.hpp"
#include "kvcli/output/output.hpp"

namespace starling::cli {
namespace {

void summarise_import(const backup::ImportCounts& counts, backup::Existing existing, backup::Observer& out) {
  const auto existed = [](const backup::ImportCounts::Lines& lines) {
    return fmt::format("{} {} there already", lines.in_words(), lines.count == 1 ? "was" : "were");
  };
  out.note(counts.written.in_words() + " written");
  if (counts.unchanged.count > 0) out.note(existed(counts.unchanged) + " with the same values");
  if (counts.skipped.count > 0)
    out.note(
        fmt::format("{} with other values and not changed, the first in {} {}. --existing replace overwrites them, "
                    "--existing merge adds siblings to plain keys",
                    existed(counts.skipped), counts.unit, counts.skipped.first));
  if (counts.incomplete.count > 0)
    out.note(fmt::format(
        "{} of these {} only some of the siblings, the first in {} {}: --existing merge adds the others",
        counts.incomplete.count, counts.incomplete.count == 1 ? "has" : "have", counts.unit, counts.incomplete.first));
  if (counts.expired.count > 0) out.note(counts.expired.in_words() + " had expired");
  if (counts.failed.count > 0) out.note(counts.failed.in_words() + " failed");
  if (counts.unchanged.count > 0 && existing != backup::Existing::replace)
    out.note("values that were there keep their TTLs: --existing replace gives them those of the input");
}

ExitCode run_import(Session& session, const backup::ImportOptions& options) {
  if (options.file.empty() && isatty(STDIN_FILENO) == 1)
    return report_usage("import reads a file written by 'kvcli export': name it, or send it to standard input");
  if (options.file.starts_with("redis://") || options.file.starts_with("rediss://"))
    return report_usage("import reads a file: copy a Redis server with 'kvcli import-redis URL'");
  return run_job(session, options.buckets, [&](const backup::Environment& environment) -> backup::Outcome<> {
    const auto counts = backup::import_keys(environment, options);
    if (!counts) return std::unexpected(counts.error());
    if (session.settings.format == Format::json)
      print_as<documents::Import>(*counts);
    else
      summarise_import(*counts, options.existing, environment.observer);
    return {};
  });
}

}  // namespace

void add_export_commands(const Builder& build) {
  auto buckets = std::make_shared<std::vector<std::string>>();
  auto out = std::make_shared<backup::ExportOptions>();
  CLI::App* save = add_encrypting_command(
      build, build.app, "export", "Save keys with their siblings as JSON lines", [=](const backup::FileKeys& keys) {
        out->keys = keys;
        out->buckets = buckets_of(build, *buckets);
        return run_job(build.session, out->buckets,
                       [&](const backup::Environment& environment) { return export_keys(environment, *out); });
      });
  save->add_option("file", out->file, "A new file; standard output if it is '-' or omitted")->type_name("FILE");
  save->add_flag("--resume", out->resume, "Continue an interrupted export in this file");
  add_buckets(save, *buckets);

  using backup::Existing;
  const std::map<std::string, Existing> policies{
      {"skip", Existing::skip}, {"replace", Existing::replace}, {"merge", Existing::merge}};
  auto in = std::make_shared<backup::ImportOptions>();
  CLI::App* load =
      add_decrypting_command(build, build.app, "import", "Write the keys of an export or a JSON file; safe to repeat",
                             [=](const backup::FileKeys& keys) {
                               in->keys = keys;
                               in->buckets = buckets_of(build, *buckets);
                               return run_import(build.session, *in);
                             });
  load->add_option("file", in->file,
                   "JSON lines or a JSON array, optionally gzipped; standard input if it is '-' or omitted")
      ->type_name("FILE");
  load->add_option("--existing", in->existing,
                   "If a key exists with another value: keep it, overwrite it, or add a sibling [skip]")
      ->transform(CLI::CheckedTransformer(policies))
      ->option_text("skip|replace|merge");
  load->add_option("--from-line", in->from_line, "Start at line N, or at element N of an array")->type_name("N");
  add_buckets(load, *buckets);
}

}  // namespace starling::cli
