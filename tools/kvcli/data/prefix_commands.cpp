#include "kvcli/data/prefix_commands.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <deque>
#include <utility>
#include <vector>

#include "backup/environment.hpp"
#include "common/interrupt.hpp"
#include "kvcli/backup/console.hpp"
#include "kvcli/data/other_kind.hpp"
#include "kvcli/documents/keys.hpp"
#include "kvcli/output/agreement.hpp"
#include "kvcli/output/output.hpp"
#include "kvcli/output/progress.hpp"
#include "kvcli/session/pages.hpp"
#include "starling/atomic.hpp"
#include "starling/buckets.hpp"

namespace starling::cli {
namespace {

using backup::count_keys;
using backup::quote_key;

constexpr std::size_t examples_max = 5;
constexpr std::size_t deletes_in_flight_max = 256;
constexpr std::chrono::milliseconds all_replicas_timeout{1500};

struct KeyCounts {
  std::uint64_t plain{};
  std::uint64_t atomic{};
  std::uint64_t items{};
  std::vector<std::string> examples;  ///< quoted
};

/// Stands for the items of all collections of a bucket.
struct AllItems {};

/// Walks over the matching keys, with progress. A walk ends at the first error or at Ctrl-C.
class KeyWalk {
 public:
  KeyWalk(Session& session, api::Client& client, const PrefixArguments& arguments)
      : session_(session),
        settings_(session.settings),
        arguments_(arguments),
        bucket_(arguments.bucket.value_or(settings_.bucket)),
        client_(client),
        atomic_(client) {}

  /// Lists plain keys from all replicas until that fails, unless -r is given. A quorum can miss a write that was in
  /// doubt, which repair would then spread after the deletion.
  void prefer_all_replicas() { all_replicas_ = settings_.r.kind == api::Level::Kind::standard; }

  ExitCode count(KeyCounts& found) {
    const auto level = complete_read_level(session_, client_, bucket_);
    if (!level) return report(level.error());
    plain_r_ = *level;
    interrupt_.emplace();
    const auto add_to = [&](std::uint64_t& counter, bool selected) {
      return [&, selected](const auto& items) {
        counter += items.size();
        for (const auto& item : items)
          if (selected && found.examples.size() < examples_max) found.examples.push_back(example_of(item));
        progress_.show_share(std::nullopt, count_keys(found.plain + found.atomic + found.items) + " counted");
      };
    };
    for_each_page(client_, false, add_to(found.plain, true));
    for_each_page(atomic_, false, add_to(found.atomic, arguments_.atomic));
    if (arguments_.items) for_each_page(AllItems(), false, add_to(found.items, true));
    const ExitCode code = finish();
    if (code == ExitCode::ok && !arguments_.items) mention_collections(session_, client_, bucket_);
    return code;
  }

  /// Deletes the keys. `changed` counts those that another client wrote after they were listed.
  ExitCode remove(std::uint64_t expected, std::uint64_t& deleted, std::uint64_t& changed) {
    interrupt_.emplace();
    writes_ = true;
    const auto remove_page = [&](const auto& items) {
      std::deque<decltype(start_delete(items.front()))> pending;
      for (auto next = items.begin();; pending.pop_front()) {
        while (next != items.end() && pending.size() < deletes_in_flight_max && !stopped())
          pending.push_back(start_delete(*next++));
        if (pending.empty()) return;
        if (const auto written = pending.front().get())
          ++(is_gone(*written) ? deleted : changed);
        else if (!error_)
          error_ = written.error();
        progress_.show_share(static_cast<double>(deleted) / static_cast<double>(std::max(expected, deleted)),
                             count_keys(deleted) + " deleted");
      }
    };
    for_each_page(client_, true, remove_page);
    if (arguments_.atomic) for_each_page(atomic_, true, remove_page);
    if (arguments_.items) for_each_page(AllItems(), true, remove_page);
    return finish();
  }

 private:
  static std::string example_of(const api::AtomicItem& item) { return quote_key(item.key); }
  static std::string example_of(const api::ScanItem& item) {
    return quote_key(item.key) + (item.collection.empty() ? "" : " of " + quote_key(item.collection));
  }

  void for_each_page(auto&& space, bool versions, const auto& visit) {
    api::ScanOptions options{
        .bucket = bucket_, .prefix = arguments_.prefix, .keys_only = true, .r = settings_.r, .versions = versions};
    if (stopped()) return;
    for (const auto& page :
         Pages(options, [&](const api::ScanOptions& next) { return this->next_page(space, next); })) {
      if (!page) {
        error_ = page.error();
        return;
      }
      visit(page->items);
      if (stopped()) return;
    }
  }

  api::Result<api::ScanPage> next_page(api::Client& client, api::ScanOptions options) {
    options.r = plain_r_;
    if (all_replicas_) {
      api::ScanOptions from_all = options;
      from_all.r = api::Level::all();
      from_all.timeout = std::min(settings_.timeout, all_replicas_timeout);
      if (auto page = client.scan(from_all); page || page.error().code == api::ErrorCode::unsupported) return page;
      all_replicas_ = false;
    }
    return client.scan(options);
  }
  /// A cluster with a node of an older release has no items.
  api::Result<api::ScanPage> next_page(AllItems /*space*/, api::ScanOptions options) {
    options.items = true;
    auto page = next_page(client_, options);
    if (!page && options.cursor.empty() && page.error().code == api::ErrorCode::unsupported) return api::ScanPage();
    return page;
  }
  /// A cluster has no atomic keys until its upgrade is finished.
  static api::Result<api::AtomicPage> next_page(api::AtomicKeys& atomic, const api::ScanOptions& options) {
    auto page = atomic.scan(options);
    if (!page && options.cursor.empty() && page.error().code == api::ErrorCode::unsupported) return api::AtomicPage();
    return page;
  }

  /// A node of an older release lists no context, and the client then reads the key first.
  api::Client::Later<api::Written> start_delete(const api::ScanItem& item) {
    const api::WriteOptions options{
        .bucket = bucket_, .context = item.context, .w = settings_.w, .sloppy = arguments_.sloppy};
    return item.collection.empty() ? client_.remove(item.key, options, api::Client::later)
                                   : client_.collection(item.collection).remove(item.key, options, api::Client::later);
  }
  api::Client::Later<api::AtomicWritten> start_delete(const api::AtomicItem& item) {
    return atomic_.remove(item.key, {.bucket = bucket_, .if_version = item.version}, api::Client::later);
  }
  static bool is_gone(const api::Written& written) { return written.siblings == 0; }
  static bool is_gone(const api::AtomicWritten& written) { return written.applied; }

  bool stopped() const { return error_ || interrupt_->came(); }

  ExitCode finish() {
    progress_.clear();
    const bool complete = !stopped();
    interrupt_.reset();
    if (complete) return ExitCode::ok;
    if (error_ && !writes_) return report(*error_);
    // The usual advice, such as "Nothing was changed", is about a single request.
    say(error_ ? fmt::format("kvcli: {} ({})", error_->message, api::name_of(error_->code)) : "kvcli: interrupted");
    return error_ ? exit_code_of(*error_) : ExitCode::error;
  }

  const Session& session_;
  const Settings& settings_;
  api::Level plain_r_;
  const PrefixArguments& arguments_;
  std::string bucket_;
  api::Client& client_;
  api::AtomicKeys atomic_;
  std::optional<tools::Interrupt> interrupt_;  ///< only during a walk, so that Ctrl-C ends the prompt
  Progress progress_{"keys", std::chrono::seconds(1)};
  std::optional<api::Error> error_;
  bool all_replicas_{};
  bool writes_{};
};

/// Returns how many keys the arguments select, and reports the atomic keys that they leave out.
std::uint64_t selected_of(const KeyCounts& found, const PrefixArguments& arguments) {
  if (arguments.atomic) return found.plain + found.items + found.atomic;
  if (found.atomic > 0)
    say(fmt::format("Matching atomic keys are left out ({}): --atomic includes them.", found.atomic));
  return found.plain + found.items;
}

ExitCode count_matching(Session& session, api::Client& client, const PrefixArguments& arguments) {
  KeyCounts found;
  if (const auto code = KeyWalk(session, client, arguments).count(found); code != ExitCode::ok) return code;
  const std::uint64_t keys = selected_of(found, arguments);
  if (session.settings.format == Format::json)
    print_as<documents::Count>(keys, found.atomic);
  else
    print_line(fmt::to_string(keys));
  return ExitCode::ok;
}

}  // namespace

api::Result<api::Level> complete_read_level(const Session& session, api::Client& client, const std::string& bucket) {
  if (session.settings.r.kind != api::Level::Kind::standard) return session.settings.r;
  const auto ring = client.ring();
  if (!ring) return ring.error();
  const auto quorums = find_quorums(session, client, *ring, std::vector{bucket});
  if (!quorums) return quorums.error();
  if (quorums->before_write() < quorums->complete())
    say(fmt::format("The default quorums need {} replicas of each key, and a node is down: '-r quorum' omits it.",
                    quorums->complete()));
  return quorums->level(quorums->complete());
}

std::string describe_selection(const std::string& bucket, const std::string& prefix) {
  return (prefix.empty() ? "in " : "with prefix " + quote_key(prefix) + " in ") +
         (bucket.empty() ? "the default bucket" : "bucket " + quote_key(bucket));
}

void add_count_command(const Builder& build) {
  auto counted = std::make_shared<PrefixArguments>();
  CLI::App* count = build.command(build.app, "count", "Count the keys of a bucket", counted, count_matching);
  count->add_option_function<std::string>(
      "bucket", [counted](const std::string& name) { counted->bucket = name; }, "The bucket, instead of --bucket");
  tools::add_flag(*count, protocol::prefix, counted->prefix);
  count->add_flag("--atomic", counted->atomic, "Count atomic keys too");
  count->add_flag("--items", counted->items, "Count the items of collections too")
      ->excludes(flag_of(count, protocol::prefix));
}

ExitCode delete_matching(Session& session, api::Client& client, const PrefixArguments& arguments) {
  if (arguments.asks() && isatty(STDIN_FILENO) == 0) return ask_to_go_on();  // refuses, before a long count
  KeyCounts found;
  KeyWalk walk(session, client, arguments);
  walk.prefer_all_replicas();
  ExitCode code = walk.count(found);
  if (code != ExitCode::ok) return code;

  const std::uint64_t keys = selected_of(found, arguments);
  const std::string selection =
      describe_selection(arguments.bucket.value_or(session.settings.bucket), arguments.prefix);
  std::string plan = fmt::format("{} {}", count_keys(keys), selection);
  if (found.items > 0) plan += fmt::format(", {} of them items of collections", found.items);
  if (arguments.atomic && found.atomic > 0) plan += fmt::format(", {} of them atomic", found.atomic);
  if (keys > 0) plan += fmt::format(": {}{}", fmt::join(found.examples, ", "), keys > examples_max ? ", ..." : "");
  std::uint64_t deleted = 0, changed = 0;
  if (keys > 0 && !arguments.dry_run) {
    if (arguments.asks()) {
      say("This permanently deletes " + plan);
      if (code = ask_to_go_on(); code != ExitCode::ok) return code;
    }
    // An older release lacks the method, and any other failure shows again in the deletes.
    (void)api::Buckets(client).audit("clear", arguments.bucket.value_or(session.settings.bucket), arguments.prefix);
    code = walk.remove(keys, deleted, changed);
  }

  if (session.settings.format == Format::json)
    print_as<documents::Clear>(keys, found.atomic, deleted, changed);
  else
    print_line(arguments.dry_run ? "Would delete " + plan
                                 : fmt::format("Deleted {} {}", count_keys(deleted), selection));
  if (changed > 0)
    say(fmt::format("{} changed after being listed, and may remain: repeat the command to delete them.",
                    count_keys(changed)));
  if (code != ExitCode::ok) say("The deletion is incomplete: remove the cause, and repeat the command.");
  return code;
}

void add_confirmation_flags(CLI::App* command, Confirmation& arguments) {
  command->add_flag("--dry-run", arguments.dry_run, "Only show what would be deleted");
  command->add_flag("--yes", arguments.yes, "Do not ask for confirmation");
}

}  // namespace starling::cli
