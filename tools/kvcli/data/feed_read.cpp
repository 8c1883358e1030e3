#include "kvcli/data/feed_read.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "kvcli/data/following.hpp"
#include "kvcli/documents/feed.hpp"

namespace starling::cli {
namespace {

constexpr const char* feed_read_footer = R"(
Reads all buckets, unless --bucket names one. Each line has these fields, with tabs between them: "put" or "delete",
the kind ("key", "item", "atomic" or "atomic-item"), the bucket, the collection, the key, and a value. Siblings have a
line each. Programs should use -f json. Keys may repeat, and intermediate values may be skipped.

The feed continues through outages, but fails if its position has expired. With --markers it prints "restart" instead,
and whenever else it begins with all keys: discard what you have then. It also prints "caught up".)";

struct FeedReadArguments {
  api::FeedOptions options;
  std::string position_file;
  std::uint64_t count{UINT64_MAX};
  bool once{};
  bool markers{};
};

std::string_view kind_of(const api::FeedChange& change) {
  if (change.collection.empty()) return change.atomic ? "atomic" : "key";
  return change.atomic ? "atomic-item" : "item";
}

void print_feed_change(Format format, const api::FeedChange& change) {
  if (format == Format::json) return print_as<documents::FeedLine>(change);
  const bool raw = format == Format::raw;
  const auto print_put = [&](std::string_view value) {
    print_fields({"put", kind_of(change), change.bucket, change.collection, change.key, value}, raw);
  };
  if (change.values.empty())
    print_fields({change.deleted ? "delete" : "put", kind_of(change), change.bucket, change.collection, change.key},
                 raw);
  else if (const auto elements = documents::elements_of(change))
    print_put(documents::json_of(*elements, documents::ShownContent()).dump());
  else
    for (const api::AnyValue& value : change.values)
      print_put(value.is_large() ? fmt::format("(a large value of {} bytes)", value.size) : value.bytes);
}

void print_feed_marker(Format format, bool restart) {
  format == Format::json ? print_as<documents::FeedMarker>(restart) : print_line(restart ? "restart" : "caught up");
}

ExitCode follow_feed(const Settings& settings, api::Client& client, const FeedReadArguments& arguments,
                     api::FeedOptions options) {
  using std::chrono::milliseconds;
  bool caught_up = false;
  for (std::uint64_t left = arguments.count; left > 0 && !(arguments.once && caught_up);) {
    options.limit = left;
    // An outage shows only when a request ends.
    options.timeout = caught_up ? std::min(settings.timeout, milliseconds(30'000)) : milliseconds(1);
    const auto poll = [&] { return api::Feed(client, options).poll(); };
    const auto batch = arguments.once ? poll() : poll_through_outage("feed", "cluster", poll);
    if (!batch) {
      if (!arguments.markers || batch.error().code != api::ErrorCode::position_expired) return report(batch.error());
      options.position.clear();
      options.from_now = false;
      continue;
    }
    const bool restarts = options.position.empty() && !options.from_now;
    if (arguments.markers && restarts) print_feed_marker(settings.format, true);
    for (const api::FeedChange& change : batch->changes) print_feed_change(settings.format, change);
    const bool was_idle = caught_up && !restarts && batch->changes.empty();
    caught_up = !batch->more;
    if (arguments.markers && caught_up && !was_idle) print_feed_marker(settings.format, false);
    if (const ExitCode code = save_position(arguments.position_file, batch->position); code != ExitCode::ok)
      return code;
    options.position = batch->position;
    left -= batch->changes.size();
  }
  if (!options.consumer.empty()) {  // only a further request confirms the last position
    options.limit = 1;
    options.timeout = milliseconds(1);
    (void)api::Feed(client, options).poll();
  }
  return ExitCode::ok;
}

ExitCode read_feed(Session& session, api::Client& client, const FeedReadArguments& arguments) {
  const Settings& settings = session.settings;
  if (settings.r.kind != api::Level::Kind::standard && settings.r.kind != api::Level::Kind::quorum)
    return report({api::ErrorCode::invalid, {}, "the feed always reads a majority: omit -r"});
  const auto position = load_position(arguments.position_file);
  if (!position) return report(position.error());
  // The feed would take a wrong address for an outage, and wait forever.
  if (const auto probe = client.ring(); !probe && probe.error().code == api::ErrorCode::connection_lost)
    return report(probe.error());
  api::FeedOptions options = arguments.options;
  options.position = *position;
  if (settings.bucket_chosen) options.bucket = settings.bucket;
  return follow_feed(settings, client, arguments, std::move(options));
}

}  // namespace

void add_feed_read_command(const Builder& build, CLI::App& feed) {
  auto arguments = std::make_shared<FeedReadArguments>();
  CLI::App* read = build.command(feed, "read", "Print all keys and items, and then each change", arguments, read_feed);
  CLI::Option* file = read->add_option("--position-file", arguments->position_file,
                                       "Save the position here, and resume from it, even with --from-now");
  refuse_empty_value(file->type_name("FILE"));
  CLI::Option* consumer =
      read->add_option("--consumer", arguments->options.consumer, std::string(protocol::feed_consumer.help));
  refuse_empty_value(consumer->type_name("NAME")->needs(file));
  read->add_flag("--from-now", arguments->options.from_now, std::string(protocol::feed_from_now.help));
  read->add_flag("--keys-only", arguments->options.keys_only, std::string(protocol::keys_only.help));
  read->add_flag("--once", arguments->once, "Exit once no further changes are waiting, and fail in an outage");
  read->add_option("--count", arguments->count, "Exit after this many changes")
      ->check(tools::whole_number(1))
      ->type_name("N");
  read->add_flag("--markers", arguments->markers,
                 "Restart if the position has expired, and print 'restart' and 'caught up' lines");
  read->footer(feed_read_footer);
}

}  // namespace starling::cli
