#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <optional>

#include "base/words.hpp"
#include "cli/backup/export.hpp"
#include "cli/backup/export_file.hpp"
#include "cli/backup/patience.hpp"
#include "cli/output.hpp"
#include "cli/progress.hpp"
#include "client/cluster_view.hpp"
#include "interrupt.hpp"

namespace starling::cli {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr std::uint64_t bytes_between_marks = 4'000'000;  ///< what is fetched again at most

/// Walks one bucket after the other, or all at once. The next page is on its way while this one is written.
class Export {
 public:
  Export(const Session& session, api::Client& client, ExportFile& file, const Interrupted& from)
      : client_(client), file_(file), buckets_(from.begins.buckets), at_(from.reached) {
    options_.timeout = session.settings.timeout;
    options_.r = session.settings.r;
    options_.all_buckets = !buckets_;
  }

  /// An error is the file's. Whatever else ended it before its end has been told.
  Done<ExitCode> run() {
    std::future<Page> coming = ask(at_);
    while (!is_over(at_)) {
      Page page = coming.get();
      if (!page && bears_with(page.error())) {
        coming = ask(at_);
        continue;
      }
      if (!page) return stop([&] { return report(page.error()); });
      begun_ = true;
      last_page_ = Clock::now();
      const bool to_the_end = page->cursor.empty();
      ExportReached next{at_.keys + page->items.size(), at_.bucket + (to_the_end ? 1 : 0), std::move(page->cursor)};
      if (!is_over(next)) coming = ask(next);
      if (auto marked = mark_before_large(*page); !marked) return std::unexpected(marked.error());
      if (auto written = write(*std::move(page)); !written) return std::unexpected(written.error());
      if (cut_) return stop_within_page();
      at_ = std::move(next);
      if (is_over(at_)) break;
      if (interrupt_.came()) return stop([] { return ExitCode::error; });
      if (auto marked = mark_now_and_then(); !marked) return std::unexpected(marked.error());
    }
    progress_.clear();
    if (auto ended = file_.mark(line_of(ExportEnds{at_.keys})); !ended) return std::unexpected(ended.error());
    if (auto finished = file_.finish(); !finished) return std::unexpected(finished.error());
    return ExitCode::ok;
  }

  std::uint64_t keys() const { return at_.keys; }

 private:
  using Page = api::Result<api::ScanPage>;

  std::size_t buckets() const { return buckets_ ? buckets_->size() : 1; }
  bool is_over(const ExportReached& at) const { return at.bucket == buckets(); }

  std::future<Page> ask(const ExportReached& from) {
    if (buckets_) options_.bucket = (*buckets_)[from.bucket];
    options_.cursor = from.cursor;
    std::promise<Page> promise;
    std::future<Page> page = promise.get_future();
    client_.scan(options_, [promise = std::move(promise)](Page got) mutable { promise.set_value(std::move(got)); });
    return page;
  }

  /// Nodes come back. Only the first page has to be there at once.
  bool bears_with(const api::Error& error) const {
    // One node has listed all buckets: this one is of release 0.1.0, and the next may be newer.
    const bool others_can = error.code == api::ErrorCode::unsupported;
    return (others_can || (begun_ && may_pass(error))) && Clock::now() - last_page_ < patience &&
           !interrupt_.came_within(between_tries);
  }

  Done<void> write(api::ScanPage page) {
    for (api::ScanItem& item : page.items) {
      if (buckets_) item.bucket = (*buckets_)[at_.bucket];
      // Keys come in the order of the hash space.
      const double place = static_cast<double>(client::token_of(item.bucket, item.key).value) / 0x1p64;
      share_ = (static_cast<double>(at_.bucket) + place) / static_cast<double>(buckets());
      if (!item.large.empty()) {
        if (auto written = write_large(std::move(item)); !written || cut_) return written;
        continue;
      }
      if (auto written =
              write_line(line_of(ExportedKey{std::move(item.bucket), std::move(item.key), std::move(item.values)}));
          !written)
        return written;
    }
    if (!file_.is_terminal())
      progress_.show_share(share_, fmt::format("{} keys, {}", at_.keys + page.items.size(), bytes_in_words(bytes_)));
    return {};
  }

  Done<void> write_line(const std::string& line) {
    bytes_ += line.size();
    return file_.write(line);
  }

  /// The key, and the pieces of its large values behind it. What is replaced meanwhile is void, and read again.
  Done<void> write_large(api::ScanItem item) {
    std::vector<std::uint64_t> sizes;
    for (const api::AnyValue& large : item.large) sizes.push_back(large.size);
    if (auto written = write_line(line_of(ExportedKey{item.bucket, item.key, item.values, sizes})); !written)
      return written;
    Done<void> written;
    auto write_piece = [&](std::string_view piece) -> api::Result<void> {
      written = write_line(line_of(ExportedPiece{std::string(piece)}));
      if (!file_.is_terminal())
        progress_.show_share(share_, fmt::format("{} keys, {}", at_.keys, bytes_in_words(bytes_)));
      if (!written || interrupt_.came()) return api::Error{};
      return {};
    };
    for (const api::AnyValue& large : item.large) {
      const api::Result<void> read = client_.read(large, write_piece, {}, patience);
      if (read) continue;
      if (written && !interrupt_.came() && read.error().code == api::ErrorCode::not_found)
        return write_again(std::move(item));
      if (written) cut_ = interrupt_.came() ? api::Error{} : read.error();
      return written;
    }
    return {};
  }

  /// A key whose values were replaced while they were read. It may be deleted by now.
  Done<void> write_again(api::ScanItem item) {
    if (auto written = write_line(line_of(ExportedPiece{})); !written) return written;
    api::Result<api::Holding> there = client_.look(item.key, {item.bucket, options_.r, options_.timeout});
    if (!there) {
      cut_ = std::move(there).error();
      return {};
    }
    item.values.clear();
    item.large.clear();
    for (api::AnyValue& value : there->values) {
      if (value.is_large())
        item.large.push_back(std::move(value));
      else
        item.values.push_back(std::move(value.bytes));
    }
    if (!item.large.empty()) return write_large(std::move(item));
    if (item.values.empty()) return {};
    return write_line(line_of(ExportedKey{std::move(item.bucket), std::move(item.key), std::move(item.values)}));
  }

  /// So that no other page is fetched again where it ends within this one.
  Done<void> mark_before_large(const api::ScanPage& page) {
    if (std::ranges::all_of(page.items, [](const api::ScanItem& item) { return item.large.empty(); })) return {};
    marked_ = bytes_;
    return file_.mark(line_of(at_));
  }

  /// The last mark is where it goes on: what has been written of this page is behind that.
  Done<ExitCode> stop_within_page() {
    progress_.clear();
    const ExitCode code = interrupt_.came() ? ExitCode::error : report(*cut_);
    if (auto finished = file_.finish(); !finished) return std::unexpected(finished.error());
    return code;
  }

  Done<void> mark_now_and_then() {
    if (bytes_ - marked_ < bytes_between_marks) return {};
    marked_ = bytes_;
    return file_.mark(line_of(at_));
  }

  /// Leaves the file so that it can be gone on with.
  template <class Tell>
  Done<ExitCode> stop(Tell tell) {
    progress_.clear();
    const ExitCode code = tell();
    if (auto marked = file_.mark(line_of(at_)); !marked) return std::unexpected(marked.error());
    if (auto finished = file_.finish(); !finished) return std::unexpected(finished.error());
    return code;
  }

  api::Client& client_;
  ExportFile& file_;
  Buckets buckets_;
  ExportReached at_;  ///< all before it is written
  api::ScanOptions options_;
  bool begun_{};
  Clock::time_point last_page_ = Clock::now();
  std::uint64_t bytes_{};
  std::uint64_t marked_{};
  double share_{};
  std::optional<api::Error> cut_;  ///< what ended it within a large value
  tools::Interrupt interrupt_;
  Progress progress_{"keys", 1s};
};

ExitCode refuse_export(std::string_view why) {
  say(fmt::format("kvcli: {}", why));
  return ExitCode::usage;
}

/// Nodes of the first release can only list a bucket that is named.
ExitCode check_all_buckets(api::Client& client) {
  const auto page = client.scan({.limit = 1, .keys_only = true, .all_buckets = true});
  if (page) return ExitCode::ok;
  if (page.error().code != api::ErrorCode::unsupported) return report(page.error());
  say("kvcli: a node of release 0.1.0 was asked, which cannot list all buckets: name them with --bucket, '' for the "
      "default one, or upgrade the nodes");
  return ExitCode::error;
}

/// Whether an export of that file goes on with what is asked for.
Done<void> check_same(const Interrupted& found, const ExportArguments& arguments, const std::string& cluster) {
  if (found.begins.cluster != cluster)
    return std::unexpected(
        fmt::format("{} is an export of cluster {}, and this is {}", arguments.file, found.begins.cluster, cluster));
  if (arguments.buckets && arguments.buckets != found.begins.buckets)
    return std::unexpected(
        fmt::format("{} was begun with other buckets: leave --bucket out, and it goes on with these", arguments.file));
  return {};
}

}  // namespace

ExitCode export_keys(Session& session, const ExportArguments& arguments) {
  const std::string& path = arguments.file;
  const bool to_stdout = path == "-";
  if (arguments.resume && to_stdout)
    return refuse_export("--resume needs the file in which the export was interrupted");
  api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  const api::Result<api::NodeInfo> info = (*client)->info();
  if (!info) return report(info.error());

  Interrupted from{{info->cluster_id, arguments.buckets}, {}, {}, 0};
  const bool goes_on = arguments.resume && std::filesystem::exists(path);
  if (goes_on) {
    Done<Interrupted> found = interrupted_in(path);
    if (!found) return refuse_export(found.error());
    if (Done<void> same = check_same(*found, arguments, info->cluster_id); !same) return refuse_export(same.error());
    from = *std::move(found);
  }
  if (from.ends) {
    say(fmt::format("{} is whole: {} keys", path, from.ends->keys));
    return ExitCode::ok;
  }
  if (!from.begins.buckets)
    if (const ExitCode can = check_all_buckets(**client); can != ExitCode::ok) return can;

  Done<ExportFile> file = goes_on ? ExportFile::go_on(path, from) : ExportFile::create(path, from.begins);
  if (!file) return refuse_export(file.error());
  Export exporting(session, **client, *file, from);
  const Done<ExitCode> ended = exporting.run();
  if (!ended) say(fmt::format("kvcli: {}", ended.error()));
  const bool whole = ended == ExitCode::ok;
  say(fmt::format("{} keys exported{}", exporting.keys(),
                  whole       ? ""
                  : to_stdout ? ", and not all"
                              : fmt::format(", and not all: 'kvcli export --resume {}' goes on", path)));
  return ended.value_or(ExitCode::error);
}

}  // namespace starling::cli
