#include <fmt/format.h>

#include <algorithm>

#include "base/words.hpp"
#include "kvcli/data/commands.hpp"
#include "kvcli/data/expiry.hpp"
#include "kvcli/data/prefix_commands.hpp"
#include "kvcli/documents/administration.hpp"
#include "kvcli/security/policy_report.hpp"
#include "starling/buckets.hpp"

/// The commands of `bucket`.
namespace starling::cli {
namespace {

struct BucketArguments {
  std::string name;
  api::BucketDefaults defaults;
};

ExitCode set_bucket(Session& session, api::Client& client, const BucketArguments& arguments) {
  const auto& [replace, ttl, r, w, compress] = arguments.defaults;
  if (!replace && !ttl && !r && !w && !compress && !arguments.defaults.atomic_items)
    return report_usage(
        "name a default after 'bucket set BUCKET': --conflicts, --ttl, --compression, --items, -r or -w");
  if (session.settings.r.kind != api::Level::Kind::standard || session.settings.w.kind != api::Level::Kind::standard)
    say("-r and -w before the command set no defaults: write them after 'bucket set BUCKET'");
  const auto done = api::Buckets(client).set(arguments.name, arguments.defaults);
  if (!done) return report_policy_error(done.error(), "kvcli bucket list");
  print_policy_report(session, *done,
                      !done->changed ? "The bucket had these defaults already."
                      : ttl          ? "The defaults are set. Stored values keep their deadlines."
                                     : "The defaults are set.",
                      {.bucket = arguments.name});
  if (done->changed && compress) say("Stored values keep their compression until they are written again.");
  if (done->changed && replace == true) say("Keys that already have siblings may now lose all but the latest.");
  return ExitCode::ok;
}

ExitCode list_buckets(Session& session, api::Client& client) {
  const auto listed = api::Buckets(client).sizes();
  if (!listed) return report(listed.error());
  const bool has_items = std::ranges::any_of(
      listed->buckets, [](const auto& bucket) { return bucket.items > 0 || bucket.defaults.atomic_items; });
  Table table({"BUCKET", "KEYS", "SIZE", "CONFLICTS", "TTL", "R", "W", "COMPRESSION", has_items ? "ITEMS" : ""});
  for (const api::BucketInfo& bucket : listed->buckets) {
    if (session.settings.format == Format::json) print_as<documents::BucketLine>(bucket);
    const auto& [name, keys, bytes, defaults, items] = bucket;
    const documents::BucketWords words(defaults);
    table.add({name.empty() ? "''" : name, fmt::to_string(keys), bytes_in_words(bytes), words.conflicts,
               ttl_text(defaults.ttl.value_or(0ms)), words.r, words.w, words.compression,
               has_items ? fmt::format("{}{}", items, defaults.atomic_items ? " (atomic)" : "") : ""});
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
  CLI::App* bucket = add_group(build.app, "bucket", "List or clear buckets, and set their defaults");
  auto arguments = std::make_shared<BucketArguments>();
  CLI::App* set =
      build.command(*bucket, "set", "Set a bucket's defaults, such as its TTL and quorums", arguments, set_bucket);
  set->add_option("bucket", arguments->name, "The bucket; '' is the default bucket")->required();
  add_method_flags(set, protocol::method("bucket.set"), arguments->defaults);
  build.command(*bucket, "list", "List the buckets with their approximate sizes and defaults", list_buckets);
  auto cleared = std::make_shared<PrefixArguments>();
  cleared->atomic = cleared->items = true;
  CLI::App* clear = build.command(*bucket, "clear", "Delete all keys, atomic keys and collections of a bucket", cleared,
                                  delete_matching);
  clear->add_option("bucket", cleared->bucket.emplace(), "The bucket; '' is the default bucket")->required();
  add_confirmation_flags(clear, *cleared);
}

}  // namespace starling::cli
