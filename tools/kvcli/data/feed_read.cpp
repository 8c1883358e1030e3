#include "kvcli/data/feed_read.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/base64.hpp"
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
  Delivery delivery;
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

void print_feed_position(Format format, std::string_view position) {
  format == Format::json ? print_as<documents::FeedPosition>(position)
                         : print_fields({"position", to_base64(position)}, false);
}

ExitCode follow_feed(const Settings& settings, api::Client& client, const FeedReadArguments& arguments,
                     api::FeedOptions options) {
  using std::chrono::milliseconds;
  const Delivery& delivery = arguments.delivery;
  api::Feed feed(client, options);
  bool restarts = options.position.empty() && !options.from_now;
  bool caught_up = false;
  for (std::uint64_t left = arguments.count; left > 0 && !(arguments.once && caught_up);) {
    // A program may fail halfway through the first batch, and would never hear of the deletes of those keys.
    // An outage shows only when a request ends.
    feed.set_bounds(restarts && !delivery.program.empty() ? 1 : left,
                    caught_up ? std::min(settings.timeout, milliseconds(30'000)) : milliseconds(1));
    const auto poll = [&] { return feed.poll(); };
    const auto batch = arguments.once ? poll() : poll_through_outage("feed", "cluster", poll);
    if (!batch) {
      if (!arguments.markers || batch.error().code != api::ErrorCode::position_expired) return report(batch.error());
      options.position.clear();
      options.from_now = false;
      feed = api::Feed(client, options);
      restarts = true;
      continue;
    }
    // The next run must not begin from a later now, even if the program fails.
    if (std::exchange(options.from_now, false) && options.position.empty())
      if (const ExitCode code = delivery.save(batch->position); code != ExitCode::ok) return code;
    const bool was_idle = caught_up && !restarts && batch->changes.empty();
    caught_up = !batch->more;
    const bool marks_start = arguments.markers && restarts, marks_end = arguments.markers && caught_up && !was_idle;
    const auto print = [&] {
      if (marks_start) print_feed_marker(settings.format, true);
      for (const api::FeedChange& change : batch->changes) print_feed_change(settings.format, change);
      if (marks_end) print_feed_marker(settings.format, false);
      if (delivery.prints_positions) print_feed_position(settings.format, batch->position);
    };
    const bool has_news = marks_start || marks_end || !batch->changes.empty();
    if (const ExitCode code = delivery.deliver(print, has_news, batch->position); code != ExitCode::ok) return code;
    restarts = false;
    if (delivery.position_file.empty() && delivery.program.empty() && !std::exchange(options.consumer, {}).empty()) {
      // Nobody knows whether the printed positions are stored, so only the first one is confirmed.
      options.position = batch->position;
      feed = api::Feed(client, options);
    }
    left -= batch->changes.size();
  }
  if (!options.consumer.empty()) {  // only a further request confirms the last position
    feed.set_bounds(1, milliseconds(1));
    (void)feed.poll();
  }
  return ExitCode::ok;
}

ExitCode read_feed(Session& session, api::Client& client, const FeedReadArguments& arguments) {
  const Settings& settings = session.settings;
  if (settings.r.kind != api::Level::Kind::standard && settings.r.kind != api::Level::Kind::quorum)
    return report({api::ErrorCode::invalid, {}, "the feed always reads a majority: omit -r"});
  const Delivery& delivery = arguments.delivery;
  if (!arguments.options.consumer.empty() && delivery.position_file.empty() &&
      !(delivery.prints_positions && (arguments.once || !delivery.program.empty())))
    return report_usage("--consumer requires --position-file, or --positions with --once or a program");
  const auto start = delivery.begin(arguments.options.position);
  if (!start) return report(start.error());
  // The feed would take a wrong address for an outage, and wait forever.
  if (const auto probe = client.ring(); !probe && probe.error().code == api::ErrorCode::connection_lost)
    return report(probe.error());
  api::FeedOptions options = arguments.options;
  options.position = start->position;
  if (settings.bucket_chosen) options.bucket = settings.bucket;
  return follow_feed(settings, client, arguments, std::move(options));
}

}  // namespace

void add_feed_read_command(const Builder& build, CLI::App& feed) {
  auto arguments = std::make_shared<FeedReadArguments>();
  CLI::App* read = build.command(feed, "read", "Print all keys and items, and then each change", arguments, read_feed);
  CLI::Option* file = arguments->delivery.add_options(*read);
  read->add_option("--position", arguments->options.position,
                   "Resume from this position, which --positions has printed")
      ->type_name("POSITION")
      ->excludes(file);
  CLI::Option* consumer =
      read->add_option("--consumer", arguments->options.consumer, std::string(protocol::feed_consumer.help));
  refuse_empty_value(consumer->type_name("NAME"));
  CLI::Option* workers =
      read->add_option("--workers", arguments->options.workers, std::string(protocol::feed_workers.help));
  CLI::Option* worker =
      read->add_option("--worker", arguments->options.worker, std::string(protocol::feed_worker.help));
  workers->check(tools::whole_number(1))->type_name("N")->needs(worker);
  worker->check(tools::whole_number(0))->type_name("I")->needs(workers);
  read->add_flag("--from-now", arguments->options.from_now, std::string(protocol::feed_from_now.help));
  read->add_flag("--keys-only", arguments->options.keys_only, std::string(protocol::keys_only.help));
  read->add_flag("--once", arguments->once, "Exit once no further changes are waiting, and fail in an outage");
  read->add_option("--count", arguments->count, "Exit after this many changes")
      ->check(tools::whole_number(1))
      ->type_name("N");
  read->add_flag("--markers", arguments->markers,
                 "Restart if the position has expired, and print 'restart' and 'caught up' lines");
  read->footer(feed_read_footer + std::string(delivery_help));
}

}  // namespace starling::cli
