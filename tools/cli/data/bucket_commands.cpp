#include <fmt/format.h>

#include "base/words.hpp"
#include "cli/data/expiry.hpp"
#include "cli/data/prefix_commands.hpp"
#include "cli/parsing/grammar_builder.hpp"
#include "cli/security/policy_report.hpp"
#include "common_flags.hpp"
#include "starling/buckets.hpp"

/// The commands of `bucket`.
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
  const auto listed = api::Buckets(**client).sizes();
  if (!listed) return report(listed.error());
  Table table({"BUCKET", "KEYS", "SIZE", "CONFLICTS", "TTL", "R", "W"});
  for (const auto& [name, keys, bytes, defaults] : listed->buckets) {
    const std::string conflicts = defaults.replace.value_or(false) ? "latest" : "siblings";
    const std::string r = level_text(defaults.r), w = level_text(defaults.w);
    const auto ttl = defaults.ttl.value_or(std::chrono::milliseconds());
    if (session.settings.format == Format::json)
      print_json(with_ttl(
          {{"name", json_bytes(name)}, {"keys", keys}, {"bytes", bytes}, {"conflicts", conflicts}, {"r", r}, {"w", w}},
          ttl));
    else
      table.add(
          {name.empty() ? "''" : name, fmt::to_string(keys), bytes_in_words(bytes), conflicts, ttl_text(ttl), r, w});
  }
  if (listed->buckets.empty())
    say("no bucket with data or defaults was found");
  else if (session.settings.format != Format::json)
    table.print();
  if (!listed->warning.empty()) say(listed->warning);
  return ExitCode::ok;
}

}  // namespace

void add_bucket_commands(const Builder& build) {
  CLI::App* bucket = build.app.add_subcommand("bucket", "List or clear buckets, and set their defaults")->fallthrough();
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
  build.command(*bucket, "list", "List the buckets with their approximate sizes and defaults",
                [build] { return list_buckets(build.session); });
  auto cleared = std::make_shared<PrefixArguments>();
  cleared->atomic = true;
  CLI::App* clear =
      build.command(*bucket, "clear", "Delete all keys of a bucket, atomic ones too", cleared, delete_matching);
  clear->add_option("bucket", cleared->bucket.emplace(), "The bucket; '' is the default bucket")->required();
  add_confirmation_flags(clear, *cleared);
}

}  // namespace starling::cli
