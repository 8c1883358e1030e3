#include <fmt/format.h>

#include "cli/data/expiry.hpp"
#include "cli/parsing/grammar_builder.hpp"
#include "cli/security/policy_report.hpp"
#include "common_flags.hpp"
#include "starling/buckets.hpp"

/// bucket set and bucket list.
namespace starling::cli {
namespace {

struct BucketArguments {
  std::string name;
  api::BucketDefaults defaults;
};

std::string level_text(const std::optional<api::Level>& level) {
  switch (level.value_or(api::Level()).kind) {
    case api::Level::Kind::one: return "one";
    case api::Level::Kind::quorum: return "quorum";
    case api::Level::Kind::all: return "all";
    case api::Level::Kind::number: return fmt::to_string(level->count);
    case api::Level::Kind::standard: break;
  }
  return "default";
}

ExitCode set_bucket(Session& session, const BucketArguments& arguments) {
  const auto& [replace, ttl, r, w] = arguments.defaults;
  if (!replace && !ttl && !r && !w) {
    say("kvcli: name a default after 'bucket set BUCKET': --conflicts, --ttl, -r or -w");
    return ExitCode::usage;
  }
  if (session.settings.r.kind != api::Level::Kind::standard || session.settings.w.kind != api::Level::Kind::standard)
    say("-r and -w before the command set no defaults: write them after 'bucket set BUCKET'");
  const auto client = session.client();
  if (!client) return report(client.error());
  const auto done = api::Buckets(**client).set(arguments.name, arguments.defaults);
  if (!done) return report_policy_error(done.error(), "kvcli bucket list");
  print_policy_report(session, *done,
                      done->changed ? "The defaults are set. Stored values keep their deadlines."
                                    : "The bucket had these defaults already.",
                      {{"name", json_bytes(arguments.name)}});
  if (done->changed && replace == true) say("Keys that already have siblings may now lose all but the latest.");
  return ExitCode::ok;
}

ExitCode list_buckets(Session& session) {
  const auto client = session.client();
  if (!client) return report(client.error());
  const auto buckets = api::Buckets(**client).list();
  if (!buckets) return report(buckets.error());
  Table table({"BUCKET", "CONFLICTS", "TTL", "R", "W"});
  for (const auto& [name, defaults] : *buckets) {
    const std::string conflicts = defaults.replace.value_or(false) ? "latest" : "siblings";
    const std::string r = level_text(defaults.r), w = level_text(defaults.w);
    const auto ttl = defaults.ttl.value_or(std::chrono::milliseconds());
    if (session.settings.format == Format::json)
      print_json(with_ttl({{"name", json_bytes(name)}, {"conflicts", conflicts}, {"r", r}, {"w", w}}, ttl));
    else
      table.add({name.empty() ? "''" : name, conflicts, ttl_text(ttl), r, w});
  }
  if (buckets->empty())
    say("no bucket has defaults; 'kvcli bucket set' sets them");
  else if (session.settings.format != Format::json)
    table.print();
  return ExitCode::ok;
}

}  // namespace

void add_bucket_commands(const Builder& build) {
  CLI::App* bucket = build.app.add_subcommand("bucket", "Manage the defaults of buckets")->fallthrough();
  require_command(*bucket);
  auto arguments = std::make_shared<BucketArguments>();
  api::BucketDefaults& defaults = arguments->defaults;
  CLI::App* set = build.command(*bucket, "set", "Set defaults for requests that name none", arguments, set_bucket);
  set->add_option("bucket", arguments->name, "The bucket; '' is the default bucket")->required();
  set->add_option_function<std::string>(
         "--conflicts", [&defaults](const std::string& word) { defaults.replace = word == "latest"; },
         "Whether the last write wins, or concurrent writes are all kept")
      ->check(tools::one_of({"latest", "siblings"}))
      ->option_text("latest|siblings");
  tools::add_ttl(*set, defaults.ttl, "The time to live of new values, like 1h");
  tools::add_level(*set, "-r", defaults.r, "How many replicas must answer a read");
  tools::add_level(*set, "-w", defaults.w, "How many replicas must have a write");
  build.command(*bucket, "list", "List the buckets that have defaults",
                [build] { return list_buckets(build.session); });
}

}  // namespace starling::cli
