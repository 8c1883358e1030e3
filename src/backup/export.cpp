#include "backup/export.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>

#include "backup/export_lines.hpp"
#include "backup/file.hpp"
#include "backup/saved_atomic.hpp"
#include "client/cluster_view.hpp"
#include "text/line_reader.hpp"

namespace starling::backup {
namespace {

constexpr std::uint64_t checkpoint_bytes = 4'000'000;

/// How far an export has come.
struct ExportState {
  ExportHeader header;
  ExportCheckpoint checkpoint{};
  std::optional<ExportTrailer> trailer{};
  std::uint64_t bytes{};  ///< of the file, up to the last of these lines
};

Outcome<ExportState> read_export_state(const std::string& path) {
  auto lines = text::LineReader::open(path);
  if (!lines) return usage_error(lines.error());
  if (lines->encoding() != text::Encoding::bytes)
    return usage_error(path + " was converted to UTF-16: only the original file can be resumed");
  std::optional<ExportState> state;
  for (;;) {
    const auto line = lines->next();
    if (!line) return usage_error(fmt::format("{}: {}", path, line.error()));
    if (!*line || !(*line)->has_end) break;
    if (state && !is_marker((*line)->text)) continue;
    const auto parsed = read_export_line((*line)->text);
    if (!parsed) break;
    if (const auto* header = std::get_if<ExportHeader>(&*parsed); header && !state) state = ExportState{*header};
    if (!state) break;
    if (const auto* checkpoint = std::get_if<ExportCheckpoint>(&*parsed)) state->checkpoint = *checkpoint;
    if (const auto* trailer = std::get_if<ExportTrailer>(&*parsed)) state->trailer = *trailer;
    state->bytes = lines->bytes_read();
  }
  if (!state) return usage_error(path + " is not an export: remove it, or name another file");
  return *std::move(state);
}

/// Returns where the export starts: at the beginning, or at the last checkpoint of its file.
Outcome<ExportState> starting_state(const ExportOptions& options, const std::string& cluster) {
  const std::string& path = options.file;
  if (options.resume && path == "-") return usage_error("--resume needs the file of the interrupted export");
  std::error_code ignored;
  if (path == "-" || !std::filesystem::is_regular_file(path, ignored)) return ExportState{{cluster, options.buckets}};
  if (!options.resume)
    return usage_error(path + " exists: name another file, or continue an interrupted export with --resume");
  auto state = read_export_state(path);
  if (state && state->header.cluster != cluster)
    return usage_error(
        fmt::format("{} is an export of cluster {}, and this is {}", path, state->header.cluster, cluster));
  if (state && options.buckets && options.buckets != state->header.buckets)
    return usage_error(path + " was started with other buckets: omit --bucket to resume it");
  return state;
}

Outcome<File> open_export(const std::string& path, const ExportState& state) {
  std::error_code ignored;
  const bool stream = std::filesystem::is_fifo(path, ignored) || std::filesystem::is_character_file(path, ignored);
  auto file = File::open(path, stream || state.bytes > 0 ? "ae" : "wxe");
  if (!file) return usage_error(file.error().error.message);
  if (state.bytes == 0)
    file->write(line_of(state.header));
  else if (ftruncate(file->descriptor(), static_cast<off_t>(state.bytes)) != 0)
    return file_error(path, "written");
  return file;
}

Outcome<> check_lists_all_buckets(api::Client& client) {
  const auto page = client.scan({.limit = 1, .keys_only = true, .r = api::Level::one(), .all_buckets = true});
  if (page) return {};
  api::Error error = page.error();
  if (error.code == api::ErrorCode::denied) error.message += "; to export single buckets, name them with --bucket";
  if (error.code != api::ErrorCode::unsupported) return cluster_error(std::move(error));
  return local_error(
      "a node of release 0.1.0 cannot list all buckets: name them with --bucket ('' is the default bucket), or upgrade "
      "the nodes");
}

std::vector<api::AnyValue> take_values(api::ScanItem& item) {
  std::vector<api::AnyValue> values;
  item.content_types.resize(item.values.size());
  item.expires_ms.resize(item.values.size());
  for (std::size_t i = 0; i < item.values.size(); ++i)
    values.push_back({.bytes = std::move(item.values[i]),
                      .content_type = std::move(item.content_types[i]),
                      .expires_ms = item.expires_ms[i]});
  values.insert(values.end(), item.large.begin(), item.large.end());
  return values;
}

bool has_large(const api::AtomicPage&) { return false; }
bool has_large(const api::ScanPage& page) {
  return std::ranges::any_of(page.items, [](const api::ScanItem& item) { return !item.large.empty(); });
}

/// Scans the selected buckets one after the other, or all at once: first for plain keys, then for atomic ones.
class Export {
 public:
  Export(const Environment& environment, File file, const ExportState& state)
      : environment_(environment), file_(std::move(file)), buckets_(state.header.buckets), written_(state.checkpoint) {}

  Outcome<> run() {
    if (auto written = write_scans<api::ScanPage>(bucket_count()); !written) return written;
    if (auto written = write_scans<api::AtomicPage>(2 * bucket_count()); !written) return written;
    write_marker(line_of(ExportTrailer{written_.keys}));
    return file_.sync();
  }

  std::uint64_t keys() const { return written_.keys; }

 private:
  std::size_t bucket_count() const { return buckets_ ? buckets_->size() : 1; }
  std::string bucket_at(const ExportCheckpoint& at) const {
    return buckets_ ? (*buckets_)[at.bucket % bucket_count()] : "";
  }

  /// Writes pages until ExportCheckpoint::bucket reaches `end`.
  template <class Page>
  Outcome<> write_scans(std::size_t end) {
    ExportCheckpoint next = written_;
    Prefetcher<Page> pages(environment_.observer, [&](api::Callback<Page> then) { scan<Page>(next, std::move(then)); });
    if (next.bucket < end) pages.start();
    while (next.bucket < end) {
      auto page = pages.wait();
      // An export that stops within a large value then repeats only this page.
      if (!page || bytes_ - checkpointed_ >= checkpoint_bytes || has_large(*page)) write_marker(line_of(written_));
      if (!page) return std::unexpected(page.error());
      next.bucket += page->cursor.empty() ? 1 : 0;
      next.cursor = page->cursor;
      if (next.bucket < end) pages.start();
      if (auto written = write_page(*page); !written) return written;
      written_ = {written_.keys, next.bucket, next.cursor};
    }
    return {};
  }

  template <class Page>
  void scan(const ExportCheckpoint& from, api::Callback<Page> then) {
    constexpr bool atomic = std::is_same_v<Page, api::AtomicPage>;  // always written to a majority, and read so
    const api::ScanOptions options{.bucket = bucket_at(from),
                                   .cursor = from.cursor,
                                   .timeout = environment_.timeout,
                                   .r = atomic ? environment_.r : environment_.save_level(),
                                   .all_buckets = !buckets_};
    if constexpr (atomic)
      scan_atomic(environment_.client, options, std::move(then));
    else
      environment_.client.scan(options, std::move(then));
  }

  Outcome<> write_page(api::AtomicPage& page) {
    for (api::AtomicItem& item : page.items)
      write_line(line_of(ExportedKey{.bucket = buckets_ ? bucket_at(written_) : item.bucket,
                                     .key = item.key,
                                     .values = {std::move(item.value)},
                                     .expires_ms = {item.expires_ms},
                                     .atomic_version = item.version}));
    written_.keys += page.items.size();
    return flush();
  }

  Outcome<> write_page(api::ScanPage& page) {
    for (api::ScanItem& item : page.items) {
      if (buckets_) item.bucket = bucket_at(written_);
      // Keys arrive in token order.
      const double position = static_cast<double>(client::token_of(item.bucket, item.key).value) / 0x1p64;
      share_ = (static_cast<double>(written_.bucket) + position) / static_cast<double>(bucket_count());
      if (auto written = write_key(item.bucket, item.key, take_values(item)); !written) return written;
    }
    return flush();
  }

  /// Writes a key and the pieces of its large values. Retracts and rereads it if one is replaced meanwhile.
  Outcome<> write_key(const std::string& bucket, const std::string& key, std::vector<api::AnyValue> values) {
    if (values.empty()) return {};
    const auto large_values = std::ranges::partition(values, std::not_fn(&api::AnyValue::is_large));
    ExportedKey exported{bucket, key, {}};
    for (api::AnyValue& value : values) {
      if (value.is_large())
        exported.large.push_back(value.size);
      else
        exported.values.push_back(std::move(value.bytes));
      exported.content_types.push_back(value.content_type);
      exported.expires_ms.push_back(value.expires_ms);
    }
    write_line(line_of(exported));
    for (const api::AnyValue& value : large_values) {
      auto written = write_pieces(value);
      if (written) continue;
      if (written.error().error.code != api::ErrorCode::not_found) return written;
      write_line(line_of(ExportedPiece{}));
      auto current = environment_.client.look(
          key, {.bucket = bucket, .r = environment_.save_level(), .timeout = environment_.read_options().timeout});
      if (!current) return cluster_error(current.error());
      for (api::AnyValue& reread : current->values)
        if (reread.ttl.count() > 0)
          reread.expires_ms = environment_.now_ms() + static_cast<std::uint64_t>(reread.ttl.count());
      if (std::ranges::count(current->values, value.handle, &api::AnyValue::handle) == 0)
        return write_key(bucket, key, std::move(current->values));
      environment_.observer.skipped(
          local_error(fmt::format("key {} is unreadable: restore, rewrite or delete it", quote_key(key))).error());
      return {};
    }
    ++written_.keys;
    return {};
  }

  Outcome<> write_pieces(const api::AnyValue& value) {
    Outcome<> written;
    const auto sink = [&](std::string_view piece) -> api::Result<void> {
      write_line(line_of(ExportedPiece{std::string(piece)}));
      written = environment_.observer.cancelled() ? local_error("interrupted") : flush();
      if (!written) return api::Error{};
      return {};
    };
    const auto read = environment_.client.read(value, sink, {}, environment_.read_options().timeout);
    if (written && !read) return cluster_error(read.error());
    return written;
  }

  void write_line(const std::string& line) {
    bytes_ += line.size();
    file_.write(line);
  }

  /// Syncs first, so that a power loss cannot leave a marker without the lines that it vouches for.
  void write_marker(const std::string& line) {
    if (file_.sync()) file_.write(line);
    checkpointed_ = bytes_;
  }

  Outcome<> flush() {
    if (isatty(file_.descriptor()) != 1) environment_.observer.progress(share_, written_.keys, bytes_);
    return file_.flush();
  }

  const Environment& environment_;
  File file_;
  Buckets buckets_;
  ExportCheckpoint written_;
  std::uint64_t bytes_{};
  std::uint64_t checkpointed_{};
  double share_{};
};

}  // namespace

Outcome<> export_keys(const Environment& environment, const ExportOptions& options) {
  const auto ring = environment.client.ring();
  if (!ring) return cluster_error(ring.error());
  const auto state = starting_state(options, ring->cluster_id);
  if (!state) return std::unexpected(state.error());
  if (state->trailer) {
    environment.observer.note(fmt::format("{} is already complete: {} keys", options.file, state->trailer->keys));
    return {};
  }
  if (!state->header.buckets)
    if (auto possible = check_lists_all_buckets(environment.client); !possible) return possible;
  auto file = open_export(options.file, *state);
  if (!file) return std::unexpected(file.error());
  environment.note_save_level();
  Export job(environment, *std::move(file), *state);
  auto outcome = job.run();
  std::string summary = fmt::format("{} keys exported{}", job.keys(), outcome ? "" : ", but not all");
  if (!outcome && options.file != "-") summary += fmt::format(": 'kvcli export --resume {}' continues", options.file);
  environment.observer.note(summary);
  return outcome;
}

}  // namespace starling::backup
