#include <fmt/format.h>
#include <unistd.h>

#include <map>
#include <set>
#include <utility>

#include "base/base64.hpp"
#include "client/item_poll.hpp"
#include "kvcli/data/commands.hpp"
#include "kvcli/data/following.hpp"
#include "kvcli/data/key_scope.hpp"
#include "kvcli/data/listing.hpp"
#include "kvcli/data/prefix_commands.hpp"
#include "kvcli/documents/keys.hpp"
#include "kvcli/output/agreement.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/output/progress.hpp"
#include "kvcli/session/pages.hpp"

/// The commands of `item` on ranges. The others share their handlers with plain keys.
namespace starling::cli {
namespace {

constexpr const char* item_watch_footer = R"(
Each line has a sort key, a tab and a value; a deleted item has only its key. With -f json, a line with the position
follows each batch. Items may repeat, and intermediate values may be skipped. The watch continues through outages.

If the position has expired, the watch fails. With --markers it prints a tab and "restart" instead, and starts again:
discard what you have then. It also prints a tab and "caught up" whenever it has nothing more for now. With -f json,
these are the fields "restart" and "caught_up" beside the position.)";

template <class Options>
struct RangeArguments {
  std::string collection;
  Options options;  ///< without the session's

  Options options_in(const Session& session) const {
    Options all = options;
    all.bucket = session.settings.bucket;
    all.r = session.settings.r;
    return all;
  }
};
struct ItemListArguments : RangeArguments<api::QueryOptions> {
  ListArguments shown;
};
using ItemCountArguments = RangeArguments<api::RangeOptions>;
struct ItemClearArguments : ItemCountArguments, Confirmation {};
struct ItemWatchArguments : RangeArguments<api::ItemWatchOptions> {
  Delivery delivery;
  std::uint64_t count{UINT64_MAX};
};

std::string items_text(std::uint64_t count) { return fmt::format("{} item{}", count, count == 1 ? "" : "s"); }

ExitCode list_items(Session& session, api::Client& client, const ItemListArguments& arguments) {
  api::QueryOptions options = arguments.options_in(session);
  options.keys_only = !arguments.shown.values;
  options.versions = options.keys_only && session.settings.format == Format::json;
  if (arguments.shown.limit > 0) options.limit = arguments.shown.limit;
  Listing listing(session.settings.format, arguments.shown.values);
  for (const auto& item : client.collection(arguments.collection).items(options)) {
    if (!item) return report(item.error());
    listing.print(*item);
  }
  listing.finish();
  return ExitCode::ok;
}

ExitCode list_collection_names(const Settings& settings, api::Client& client) {
  std::set<std::string> names;
  api::ScanOptions options{.bucket = settings.bucket, .r = settings.r};
  for (const auto& page : Pages(options, [&](const auto& next) { return client.collections(next); })) {
    if (!page) return report(page.error());
    for (const api::ScanItem& item : page->items) names.insert(item.key);
  }
  for (const std::string& name : names) {
    if (settings.format == Format::json)
      print_as<documents::CollectionLine>(name, std::nullopt);
    else
      print_fields({name}, settings.format == Format::raw);
  }
  return ExitCode::ok;
}

ExitCode list_collections(Session& session, api::Client& client, const bool& names_only) {
  if (names_only) return list_collection_names(session.settings, client);
  const Settings& settings = session.settings;
  std::map<std::string, std::uint64_t> sizes;
  for (api::Pager pager(client, {.bucket = settings.bucket, .keys_only = true, .r = settings.r, .items = true});
       !pager.done();) {
    const auto page = pager.next();
    if (!page) return report(page.error());
    for (const api::ScanItem& item : page->items) ++sizes[item.collection];
  }
  for (const auto& [name, items] : sizes) {
    if (settings.format == Format::json)
      print_as<documents::CollectionLine>(name, items);
    else
      print_fields({name, fmt::to_string(items)}, settings.format == Format::raw);
  }
  return ExitCode::ok;
}

enum class RangeAction : std::uint8_t { count, remove };

/// Counts or deletes a range with a display of its progress, and returns the number of items.
api::Result<std::uint64_t> run_on_range(const Session& session, api::Client& client,
                                        const ItemCountArguments& arguments, RangeAction action) {
  const bool removes = action == RangeAction::remove;
  api::RangeOptions options = arguments.options_in(session);
  const auto level = complete_read_level(session, client, options.bucket);
  if (!level) return level.error();
  options.r = *level;
  if (removes) options.w = session.settings.w;
  Progress progress("items", std::chrono::seconds(1));
  options.on_progress = [&](std::uint64_t items) {
    progress.show_share(std::nullopt, items_text(items) + (removes ? " deleted" : " counted"));
  };
  const api::Collection collection = client.collection(arguments.collection);
  auto total = removes ? collection.remove_range(options) : collection.count(options);
  progress.clear();
  return total;
}

ExitCode count_items(Session& session, api::Client& client, const ItemCountArguments& arguments) {
  const auto items = run_on_range(session, client, arguments, RangeAction::count);
  if (!items) return report(items.error());
  session.settings.format == Format::json ? print_as<documents::RangeCount>(*items, std::nullopt)
                                          : print_line(fmt::to_string(*items));
  return ExitCode::ok;
}

std::string describe_range(const Session& session, const ItemCountArguments& arguments, std::uint64_t items) {
  const api::RangeOptions& range = arguments.options;
  std::string text = items_text(items) + " of collection " + backup::quote_key(arguments.collection);
  if (!range.start.empty()) text += " from " + backup::quote_key(range.start);
  if (range.end) text += " below " + backup::quote_key(*range.end);
  return text + ' ' + describe_selection(session.settings.bucket, range.prefix);
}

ExitCode clear_items(Session& session, api::Client& client, const ItemClearArguments& arguments) {
  const bool json = session.settings.format == Format::json;
  if (arguments.asks() && isatty(STDIN_FILENO) == 0) return ask_to_go_on();  // refuses, before a long count
  if (arguments.asks() || arguments.dry_run) {
    const auto items = run_on_range(session, client, arguments, RangeAction::count);
    if (!items) return report(items.error());
    const std::string plan = describe_range(session, arguments, *items);
    if (arguments.dry_run || *items == 0) {
      json ? print_as<documents::RangeCount>(*items, 0U)
           : print_line((arguments.dry_run ? "Would delete " : "Deleted ") + plan);
      return ExitCode::ok;
    }
    say("This permanently deletes " + plan);
    if (const ExitCode code = ask_to_go_on(); code != ExitCode::ok) return code;
  }
  const auto deleted = run_on_range(session, client, arguments, RangeAction::remove);
  if (!deleted) {
    const api::Error& error = deleted.error();
    if (error.outcome == api::Outcome::refused) return report(error);
    say(fmt::format("kvcli: {} ({})", error.message, api::name_of(error.code)));
    say("The deletion may be incomplete: remove the cause, and repeat the command.");
    return exit_code_of(error);
  }
  json ? print_as<documents::RangeCount>(std::nullopt, *deleted)
       : print_line("Deleted " + describe_range(session, arguments, *deleted));
  return ExitCode::ok;
}

ExitCode deliver_changes(Format format, const api::ItemChanges& changes, const ItemWatchArguments& arguments) {
  const bool has_marker = arguments.options.markers && (changes.restart || changes.caught_up());
  const auto print = [&] {
    Listing listing(format, true);
    for (const api::ScanItem& item : changes.items) listing.print(item);
    if (format == Format::json) return print_as<documents::WatchPosition>(changes, arguments.options.markers);
    if (has_marker) print_line(changes.restart ? "\trestart" : "\tcaught up");
    if (arguments.delivery.prints_positions) print_fields({"", "position", to_base64(changes.position)}, false);
  };
  return arguments.delivery.deliver(print, has_marker || !changes.items.empty(), changes.position);
}

/// Waits like ItemWatch::next(), but reports the start and the end of each outage.
api::Result<api::ItemChanges> next_changes(const api::Collection& collection, api::ItemWatchOptions& options,
                                           bool& caught_up) {
  for (;;) {
    auto changes =
        poll_through_outage("watch", "collection", [&] { return client::poll_items(collection, options, caught_up); });
    if (!changes) return changes.error();
    if (*changes) return **std::move(changes);
  }
}

ExitCode watch_items(Session& session, api::Client& client, const ItemWatchArguments& arguments) {
  const auto start = arguments.delivery.begin(arguments.options.position);
  if (!start) return report(start.error());
  api::ItemWatchOptions options = arguments.options_in(session);
  options.position = start->position;
  if (!options.position.empty()) options.from_now = false;  // it applies until the file has a position
  // An outage shows only when a request ends.
  options.timeout = std::min<std::chrono::milliseconds>(session.settings.timeout, std::chrono::seconds(30));
  // A watch would take a wrong address for an outage, and wait forever.
  if (const auto probe = client.ring(); !probe && probe.error().code == api::ErrorCode::connection_lost)
    return report(probe.error());
  bool caught_up = false;
  for (std::uint64_t printed = 0; printed < arguments.count || options.from_now;) {
    options.limit = std::max<std::uint64_t>(1, arguments.count - printed);
    // A program may fail halfway through the first batch, and would never hear of the deletes of those items.
    if (options.position.empty() && !arguments.delivery.program.empty()) options.limit = 1;
    const bool skips = options.from_now;
    const auto changes = next_changes(client.collection(arguments.collection), options, caught_up);
    if (!changes) return report(changes.error());
    // The next run must not begin from a later now, even if the program fails.
    ExitCode code = skips ? arguments.delivery.save(changes->position) : ExitCode::ok;
    if (code == ExitCode::ok) code = deliver_changes(session.settings.format, *changes, arguments);
    if (code != ExitCode::ok) return code;
    printed += changes->items.size();
  }
  return ExitCode::ok;
}

}  // namespace

void add_item_commands(const Builder& build) {
  CLI::App* item = add_group(build.app, "item", "Read and write sorted collections");
  add_single_item_commands(build, *item);
  add_item_batch_command(build, *item);
  const auto on_range = [&](const char* name, const char* help, const protocol::Method& method, const auto& arguments,
                            auto run) {
    CLI::App* command = build.command(*item, name, help, arguments, run);
    add_collection_argument(command, arguments->collection);
    add_method_flags(command, method, arguments->options);
    return command;
  };

  auto listed = std::make_shared<ItemListArguments>();
  add_list_flags(on_range("list", "List a collection's items in the order of their sort keys",
                          protocol::method("item.query"), listed, list_items),
                 listed->shown);
  on_range("count", "Count the items of a collection, or of a range of it", protocol::method("item.count"),
           std::make_shared<ItemCountArguments>(), count_items);

  auto cleared = std::make_shared<ItemClearArguments>();
  CLI::App* clear = on_range("clear", "Delete a range or a whole collection", protocol::method("item.delete_range"),
                             cleared, clear_items);
  add_confirmation_flags(clear, *cleared);
  for (const auto* bound : {&protocol::prefix, &protocol::range_start, &protocol::range_end})
    refuse_empty_value(flag_of(clear, *bound));

  auto watched = std::make_shared<ItemWatchArguments>();
  CLI::App* watch = on_range("watch", "Print the items of a range, and then each change",
                             protocol::method("item.watch"), watched, watch_items);
  watched->delivery.add_options(*watch)->excludes(flag_of(watch, protocol::position));
  watch->add_option("--count", watched->count, "Exit after this many items")
      ->check(tools::whole_number(0))
      ->type_name("N");
  watch->add_flag("--markers", watched->options.markers,
                  "Restart if the position has expired, and print 'restart' and 'caught up' lines");
  watch->footer(item_watch_footer + std::string(delivery_help));

  auto names_only = std::make_shared<bool>();
  build
      .command(*item, "collections", "List the bucket's collections, and count their items", names_only,
               list_collections)
      ->add_flag("--names", *names_only, "Print only the names, which is fast even for large collections");
}

}  // namespace starling::cli
