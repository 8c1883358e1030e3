#include <map>

#include "cli/backup/bucket_flags.hpp"

/// export and import.
namespace starling::cli {
namespace {

using Names = std::vector<std::string>;

const std::map<std::string, Existing> existing{
    {"skip", Existing::skip}, {"replace", Existing::replace}, {"merge", Existing::merge}};

}  // namespace

void add_export_commands(const Builder& build) {
  auto out = std::make_shared<ExportArguments>();
  auto out_of = std::make_shared<Names>();
  CLI::App* add_export = build.command(
      build.app, "export", "Save keys of any bytes with all their siblings, as lines of JSON", [build, out, out_of] {
        out->buckets = buckets_of(build, *out_of);
        return export_keys(build.session, *out);
      });
  add_export->add_option("file", out->file, "A new file; '-', or none: standard output")->type_name("FILE");
  add_export->add_flag("--resume", out->resume, "Go on where an export into this file was interrupted");
  add_buckets(add_export, *out_of);

  auto in = std::make_shared<ImportArguments>();
  auto in_to = std::make_shared<Names>();
  CLI::App* add_import = build.command(
      build.app, "import", "Write the keys of an export. It can be repeated: what is there is not written again",
      [build, in, in_to] {
        in->buckets = buckets_of(build, *in_to);
        return import_keys(build.session, *in);
      });
  add_import->add_option("file", in->file, "What 'export' has saved; '-', or none: standard input")->type_name("FILE");
  add_import
      ->add_option(
          "--existing", in->existing,
          "Keys that are there with other values: skip leaves them as they are, replace writes over them, merge "
          "adds siblings [skip]")
      ->transform(CLI::CheckedTransformer(existing))
      ->option_text("skip|replace|merge");
  add_import->add_option("--from-line", in->from_line, "Pass over the lines before this one")->type_name("N");
  add_buckets(add_import, *in_to);
}

}  // namespace starling::cli
