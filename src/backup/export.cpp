#include "backup/export.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "backup/collections.hpp"
#include "backup/export_file.hpp"
#include "backup/export_lines.hpp"
#include "backup/saved_atomic.hpp"
#include "backup/version_lead.hpp"
#include "client/atomic_type.hpp"
#include "client/cluster_view.hpp"
#include "format/item.hpp"

namespace starling::backup {
namespace {

constexpr std::uint64_t checkpoint_bytes = 4'000'000;

/// How far an export has come.
struct ExportState {
  ExportHeader header;
  ExportCheckpoint checkpoint{};
  std::optional<ExportTrailer> trailer{};
  ExportOffset offset{};  ///< after the last of these lines
};

Outcome<ExportState> read_export_state(const std::string& path, const FileKeys& keys) {
  auto input = os::LineReader::open(path);
  if (!input) return usage_error(input.error());
  if (input->encoding() != os::Encoding::bytes)
    return usage_error(path + " was converted to UTF-16: only the original file can be resumed");
  std::optional<ExportState> state;
  for (ExportReader lines(path, *std::move(input), keys, false);;) {
    const auto line = lines.next();
    if (lines.encrypted() && !keys.encrypts())
      return usage_error(path + " is encrypted: resume it with the same --encrypt-to");
    if (!lines.encrypted() && keys.encrypts())
      return usage_error(path + " is not encrypted: remove it, or name another file");
    if (!line && state && lines.encrypted()) break;  // the blocks after the last checkpoint are written again
    if (!line) return usage_error(fmt::format("{} cannot be resumed: {}", path, line.error().error.message));
    if (!*line || !(*line)->has_end) break;
    if (state && !is_marker((*line)->text)) continue;
    const auto parsed = read_export_line((*line)->text);
    if (!parsed) break;
    if (const auto* header = std::get_if<ExportHeader>(&*parsed); header && !state) state = ExportState{*header};
    if (!state) break;
    if (const auto* checkpoint = std::get_if<ExportCheckpoint>(&*parsed)) state->checkpoint = *checkpoint;
    if (const auto* trailer = std::get_if<ExportTrailer>(&*parsed)) state->trailer = *trailer;
    state->offset = lines.offset();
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
  auto state = read_export_state(path, options.keys);
  if (state && state->header.cluster != cluster)
    return usage_error(
        fmt::format("{} is an export of cluster {}, and this is {}", path, state->header.cluster, cluster));
  if (state && options.buckets && options.buckets != state->header.buckets)
    return usage_error(path + " was started with other buckets: omit --bucket to resume it");
  return state;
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

/// Decides whether the export has items. Those that are written after this need not be in it.
Outcome<> plan_items(const Environment& environment, const std::string& path, ExportState& state) {
  if (state.header.items) return {};
  const auto found = has_items(environment, state.header.buckets);
  if (!found) return std::unexpected(found.error());
  // An older kvcli may have begun the file.
  if (*found && state.offset.bytes > 0)
    return usage_error(path + " was begun without the cluster's collections: remove it, and export again");
  state.header.items = *found;
  return {};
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

/// Scans the selected buckets one after the other, or all at once: for items, then plain keys, then atomic ones.
/// Items come first, so that an import into a cluster without collections fails before it writes anything.
class Export {
 public:
  Export(const Environment& environment, ExportWriter file, const ExportState& state)
      : environment_(environment),
        file_(std::move(file)),
        buckets_(state.header.buckets),
        item_scans_(state.header.items ? bucket_count() : 0),
        written_(state.checkpoint) {
    if (item_scans_ == 0) items_ = 0;
    if (written_.bucket < item_scans_) items_ = written_.keys;
    if (state.offset.bytes == 0) file_.write_marker(line_of(state.header));
    if (file_.encrypts()) resumed_after_ = written_.cursor;
  }

  Outcome<> run() {
    if (auto written = write_scans<api::ScanPage>(item_scans_ + bucket_count()); !written) return written;
    if (auto written = write_scans<api::AtomicPage>(item_scans_ + 2 * bucket_count()); !written) return written;
    file_.write_marker(line_of(ExportTrailer{written_.keys}), true);
    return file_.file().sync();
  }

  std::uint64_t keys() const { return written_.keys; }
  std::string count_in_words() const {
    return items_ ? count_keys_and_items(keys(), *items_) : fmt::format("{} keys and items", keys());
  }

 private:
  std::size_t bucket_count() const { return buckets_ ? buckets_->size() : 1; }
  std::string bucket_at(const ExportCheckpoint& at) const {
    return buckets_ ? (*buckets_)[at.bucket % bucket_count()] : "";
  }

  /// Writes pages until ExportCheckpoint::bucket reaches `end`.
  template <class Page>
  Outcome<> write_scans(std::size_t end) {
    ExportCheckpoint next = written_;
    if (next.bucket < end && !resumed_after_.empty())
      if (auto found = find_cursor<Page>(next); !found) return found;
    Prefetcher<Page> pages(environment_.observer, [&](api::Callback<Page> then) { scan<Page>(next, std::move(then)); });
    if (next.bucket < end) pages.start();
    while (next.bucket < end) {
      auto page = pages.wait();
      // An export that stops within a large value then repeats only this page.
      if (!page || bytes_ - checkpointed_ >= checkpoint_bytes || has_large(*page)) write_checkpoint();
      if (!page) return std::unexpected(page.error());
      next.bucket += page->cursor.empty() ? 1 : 0;
      next.cursor = page->cursor;
      if (next.bucket < end) pages.start();
      std::erase_if(page->items, [&](const auto& item) { return was_written(item); });
      if (auto written = write_page(*page); !written) return written;
      if (next.cursor.empty()) resumed_after_.clear();
      if (next.cursor.empty() || !file_.encrypts())
        written_ = {written_.keys, next.bucket, next.cursor};
      else if (!page->items.empty())
        written_.cursor = position_of(page->items.back());
    }
    return {};
  }

  /// Returns a key's token, and a hash that tells it from others with that token. The checkpoints of an encrypted
  /// export have this instead of the cursor, which contains a key's name.
  template <class Item>
  Bytes position_of(const Item& item) const {
    const std::string bucket = buckets_ ? bucket_at(written_) : item.bucket;
    ClientNames names{bucket, item.key};
    constexpr bool atomic = std::is_same_v<Item, api::AtomicItem>;
    if constexpr (!atomic) names.collection = item.collection;
    Bytes name = stored_name(names);
    if (!atomic && item.version != 0) name = ring::with_item_kind(std::move(name), true);
    const Token token = atomic ? client::atomic_token_of(bucket, item.key) : ring::token_of(name);
    return fmt::format("{:016x}{:02x}", token.value, fmt::join(mac_of({}, name), ""));
  }

  /// Returns whether the interrupted run has exported a key. Keys arrive in token order.
  bool was_written(const auto& item) const {
    if (resumed_after_.empty()) return false;
    const Bytes position = position_of(item);
    return position == resumed_after_ || position < resumed_after_.substr(0, 16);
  }

  /// Lists keys without values, and sets the cursor to the first page that may have unwritten ones.
  template <class Page>
  Outcome<> find_cursor(ExportCheckpoint& next) {
    Prefetcher<Page> pages(environment_.observer,
                           [&](api::Callback<Page> then) { scan<Page>(next, std::move(then), true); });
    for (next.cursor.clear();;) {
      pages.start();
      const auto page = pages.wait();
      if (!page) return std::unexpected(page.error());
      if (page->cursor.empty() || (!page->items.empty() && !was_written(page->items.back()))) return {};
      next.cursor = page->cursor;
    }
  }

  template <class Page>
  void scan(const ExportCheckpoint& from, api::Callback<Page> then, bool keys_only = false) {
    constexpr bool atomic = std::is_same_v<Page, api::AtomicPage>;  // always written to a majority, and read so
    api::ScanOptions options{.bucket = bucket_at(from),
                             .cursor = from.cursor,
                             .keys_only = keys_only,
                             .timeout = environment_.timeout,
                             .r = atomic ? environment_.r : environment_.save_level(),
                             .all_buckets = !buckets_,
                             .items = from.bucket < item_scans_};
    options.versions = keys_only && options.items;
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
                                     .atomic_version = item.version,
                                     .type = client::stored_type(item.type)}));
    written_.keys += page.items.size();
    return flush();
  }

  Outcome<> write_page(api::ScanPage& page) {
    for (api::ScanItem& item : page.items) {
      if (buckets_) item.bucket = bucket_at(written_);
      if (item.collection.empty()) {  // keys arrive in token order, and only those of plain keys are uniform
        const double position = static_cast<double>(client::token_of(item.bucket, item.key).value) / 0x1p64;
        share_ = (static_cast<double>(written_.bucket - item_scans_) + position) / static_cast<double>(bucket_count());
      }
      if (auto written = write_key(item.bucket, item.key, take_values(item), item.collection, item.version); !written)
        return written;
    }
    return flush();
  }

  /// Writes a key and the pieces of its large values. Retracts and rereads it if one is replaced meanwhile.
  Outcome<> write_key(const std::string& bucket, const std::string& key, std::vector<api::AnyValue> values,
                      std::string_view collection = {}, std::uint64_t version = 0) {
    if (values.empty()) return {};
    const auto large_values = std::ranges::partition(values, std::not_fn(&api::AnyValue::is_large));
    ExportedKey exported{bucket, key, {}};
    exported.collection = collection;
    exported.atomic_version = version;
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
    if (!collection.empty()) items_ = written_.keys;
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

  void write_checkpoint() {
    file_.write_marker(line_of(written_));
    checkpointed_ = bytes_;
  }

  Outcome<> flush() {
    const std::uint64_t items = items_.value_or(0);
    if (isatty(file_.file().descriptor()) != 1) environment_.observer.progress(share_, keys() - items, bytes_, items);
    return file_.flush();
  }

  const Environment& environment_;
  ExportWriter file_;
  Buckets buckets_;
  std::size_t item_scans_;
  ExportCheckpoint written_;
  std::optional<std::uint64_t> items_;  ///< among keys(); unknown if the export was resumed after its last item
  Bytes resumed_after_;                 ///< a position_of() in the current scan, or empty
  std::uint64_t bytes_{};
  std::uint64_t checkpointed_{};
  std::optional<double> share_;
};

}  // namespace

Outcome<> export_keys(const Environment& environment, const ExportOptions& options) {
  const auto ring = environment.client.ring();
  if (!ring) return cluster_error(ring.error());
  auto state = starting_state(options, ring->cluster_id);
  if (!state) return std::unexpected(state.error());
  if (state->trailer) {
    environment.observer.note(fmt::format("{} is already complete: {} keys{}", options.file, state->trailer->keys,
                                          state->header.items ? " and items" : ""));
    return {};
  }
  if (!state->header.buckets)
    if (auto possible = check_lists_all_buckets(environment.client); !possible) return possible;
  environment.note_save_level();
  if (auto planned = plan_items(environment, options.file, *state); !planned) return planned;
  const auto lead = read_version_lead(environment);
  if (!lead) return std::unexpected(lead.error());
  state->header.version_lead = *lead;
  auto file = ExportWriter::open(options.file, options.keys, state->offset);
  if (!file) return std::unexpected(file.error());
  Export job(environment, *std::move(file), *state);
  auto outcome = job.run();
  std::string summary = fmt::format("{} exported{}", job.count_in_words(), outcome ? "" : ", but not all");
  if (outcome && options.keys.encrypts()) summary += ", " + security::describe_encryption(options.keys.fingerprints());
  if (!outcome && options.file != "-")
    summary += fmt::format(": 'kvcli export --resume {}{}' continues", options.file,
                           options.keys.encrypts() ? " --encrypt-to FILE" : "");
  if (outcome && job.keys() == 0 && options.buckets &&
      std::ranges::any_of(*options.buckets, [](const std::string& name) { return name.contains(','); }))
    summary += ". A comma is part of a bucket's name: to export several buckets, repeat -b";
  environment.observer.note(summary);
  if (options.file.ends_with(".gz"))
    environment.observer.note("the file is not compressed, despite its name: for that, pipe 'kvcli export' to gzip");
  return outcome;
}

}  // namespace starling::backup
