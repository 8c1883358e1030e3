#include "backup/import.hpp"

#include <fmt/format.h>

#include <atomic>
#include <mutex>
#include <unordered_set>

#include "backup/collections.hpp"
#include "backup/core/records.hpp"
#include "backup/core/steps.hpp"
#include "backup/import_input.hpp"
#include "backup/key_import.hpp"
#include "backup/version_lead.hpp"
#include "starling/buckets.hpp"

namespace starling::backup {
namespace {

constexpr std::size_t reported_max = 20;

/// Reads the lines of an export and feeds their keys to the bulk writer.
class Import {
 public:
  Import(const Environment& environment, const ImportOptions& options, os::LineReader lines)
      : environment_(environment),
        observer_(environment.observer),
        options_(options),
        lines_(options.file, std::move(lines), options.keys, true) {
    lines_.input().while_waiting([this] { return !stopped(); });
  }

  Outcome<ImportCounts> run() {
    const Outcome<> read = read_lines();
    if (!read && !recognised_) return std::unexpected(read.error());
    writer_.finish();
    abandon_large();
    report_failures();
    if (!read) observer_.skipped(read.error());
    if (has_invalid_) observer_.note(expected_record_form);
    if (has_context_) observer_.note("the records' contexts were not used: --existing decides what is replaced");
    if (stopped()) {
      const std::size_t next = counts_.failed.count > 0 ? counts_.failed.first : line_ + 1;
      observer_.skipped(
          local_error(fmt::format("stopped: the same command with --from-line {} continues", next)).error());
    } else if (awaits_trailer_ && !refused_ && !lines_.encrypted()) {
      report_truncated(line_);
    }
    if (unselected_.count > 0)
      observer_.note(unselected_.in_words() + " of other buckets left out: --bucket selects among those of the file");
    if (options_.buckets && read && !stopped())
      for (const std::string& bucket : *options_.buckets)
        if (!audited_.contains(bucket)) observer_.note("the input has no key of bucket " + quote_key(bucket));
    if (reported_ > reported_max) observer_.note(fmt::format("and {} more failed", reported_ - reported_max));
    if (read && !stopped()) report_nothing_imported();
    counts_.unit = records_.unit();
    return counts_;
  }

 private:
  /// Identifies a record of the input in the counts and messages.
  struct Source {
    std::size_t line{};
    std::string key;
    bool is_item{};
  };

  bool stopped() const { return outage_ || observer_.cancelled(); }

  Outcome<> read_lines() {
    while (!stopped()) {
      const auto line = records_.next();
      if (!line) return stopped() ? Outcome<>() : std::unexpected(line.error());
      if (!*line) return line_ > 0 ? Outcome<>() : usage_error("there is nothing to import: the text is empty");
      line_ = (*line)->number;
      if (line_ == 1 && options_.keys.decrypts() && !lines_.encrypted()) observer_.note("the export is NOT encrypted");
      if (auto taken = take_line((*line)->text); !taken) return taken;
      report_failures();
      const os::LineReader& input = lines_.input();
      std::optional<double> share;
      if (input.bytes() > 0) share = static_cast<double>(input.bytes_read()) / static_cast<double>(input.bytes());
      observer_.progress(share, keys_ - items_, input.bytes_read(), items_);
    }
    return {};
  }

  Outcome<> take_line(const std::string& line) {
    if (line.find_first_not_of(" \t") == line.npos) return {};
    if (line_ < options_.from_line && !is_marker(line)) {
      keys_ += is_piece(line) ? 0 : 1;
      takes_pieces_ = true;
      return {};
    }
    auto parsed = read_export_line(line);
    if (line_ < options_.from_line && (!parsed || std::holds_alternative<ExportedKey>(*parsed))) return {};
    if (parsed && std::holds_alternative<ExportedPiece>(*parsed) && !takes_pieces_)
      parsed = std::unexpected("is a piece of a large value, but follows no key that has one");
    if (parsed) {
      recognised_ = true;
      if (const auto* item = std::get_if<ExportedKey>(&*parsed))
        if (auto possible = check_collections(*item); !possible) return possible;
      std::visit([this](auto& content) { take(content); }, *parsed);
      return {};
    }
    std::string message = fmt::format("{} {} {}", records_.unit(), line_, parsed.error());
    if (!recognised_) return usage_error(fmt::format("{}\n{}", message, expected_record_form));
    has_invalid_ = takes_pieces_ = true;
    report(local_error(std::move(message)).error());
    abandon_large();  // the line may have been one of its pieces
    return {};
  }

  /// Fails at the first selected item if the cluster cannot hold it. Other errors show again in the item's own
  /// requests.
  Outcome<> check_collections(const ExportedKey& item) {
    if (item.collection.empty() || !selects(options_.buckets, item.bucket) || std::exchange(met_item_, true)) return {};
    const auto reason = why_no_collections(environment_, item.bucket).value_or(std::nullopt);
    if (!reason) return {};
    refused_ = true;
    return usage_error(fmt::format("stopped at {} {}, because the cluster cannot hold collection {}: {}",
                                   records_.unit(), line_, quote_key(item.collection), *reason));
  }

  void take(const ExportHeader& header) {
    restore_version_lead(environment_, header.cluster, header.version_lead);
    if (std::exchange(awaits_trailer_, true)) report_truncated(line_ - 1);
    keys_ = items_ = 0;
  }

  void take(ExportedKey& item) {
    Source source{line_, item.key, !item.collection.empty()};
    ++keys_;
    items_ += source.is_item ? 1 : 0;
    abandon_large();
    takes_pieces_ = !item.large.empty();
    has_context_ |= item.has_context;
    for (const std::uint64_t ttl : item.ttls_ms) item.expires_ms.push_back(ttl == 0 ? 0 : environment_.now_ms() + ttl);
    if (!selects(options_.buckets, item.bucket)) {
      unselected_.add(line_, source.is_item);
      return;
    }
    // An older release lacks the method, and any other failure shows again in the writes.
    if (audited_.insert(item.bucket).second) (void)api::Buckets(environment_.client).audit("import", item.bucket);
    if (item.atomic_version == 0 && !drop_expired(environment_, item)) {
      record(source, Imported::expired);
    } else if (item.large.empty()) {
      submit(item, source);
    } else {
      writer_.finish();  // an earlier line may have the same key
      large_source_ = std::move(source);
      large_.emplace(environment_, options_.existing, std::move(item));
    }
  }

  void take(const ExportedPiece& piece) {
    if (!piece.bytes) {
      --keys_;
      large_.reset();
    }
    if (!large_) return;
    large_->write(*piece.bytes);
    if (!large_->done()) return;
    record(large_source_, large_->result());
    large_.reset();
  }

  void take(const ExportCheckpoint&) {}

  void take(const ExportTrailer& trailer) {
    awaits_trailer_ = false;
    if (trailer.keys != keys_)
      observer_.note(fmt::format("line {}: the export had {}{}, and this file has {}", line_, count_keys(trailer.keys),
                                 items_ > 0 ? " and items" : "", keys_));
  }

  void submit(ExportedKey& item, const Source& source) {
    const std::string id = stored_name({item.bucket, item.key, item.collection});
    while (!claim(id)) writer_.finish();
    std::size_t bytes = id.size();
    for (const std::string& value : item.values) bytes += value.size();
    writer_.run(id, bytes, [&](const Completion& done) {
      auto on_imported = [this, id, done, source](const api::Result<Imported>& result) {
        record(source, result);
        release(id);
        done({});
      };
      import_key(environment_, options_.existing, std::move(item), std::move(on_imported));
    });
  }

  /// Returns false while an earlier line with the same key is in flight.
  bool claim(const std::string& id) {
    const std::lock_guard lock(mutex_);
    return in_flight_.insert(id).second;
  }

  void release(const std::string& id) {
    const std::lock_guard lock(mutex_);
    in_flight_.erase(id);
  }

  void abandon_large() {
    if (large_) record(large_source_, api::Error{.message = "pieces of its value are missing"});
    large_.reset();
  }

  void record(const Source& source, const api::Result<Imported>& result) {
    const std::lock_guard lock(mutex_);
    if (result) {
      if (*result == Imported::incomplete) counts_.incomplete.add(source.line, source.is_item);
      (*result == Imported::written     ? counts_.written
       : *result == Imported::unchanged ? counts_.unchanged
       : *result == Imported::expired   ? counts_.expired
                                        : counts_.skipped)
          .add(source.line, source.is_item);
      return;
    }
    api::Error error = result.error();
    if (is_transient(error)) outage_ = true;  // the client has retried it for outage_timeout
    error.message = fmt::format("{} {}, {} {}: {}", records_.unit(), source.line, source.is_item ? "item" : "key",
                                quote_key(source.key), error.message);
    failures_.push_back(cluster_error(std::move(error)).error());
    counts_.failed.add(source.line, source.is_item);
  }

  void report_failures() {
    const std::lock_guard lock(mutex_);
    for (const Failure& failure : failures_) report(failure);
    failures_.clear();
  }

  void report(const Failure& failure) {
    if (++reported_ <= reported_max) observer_.skipped(failure);
  }

  /// Reports an input that has keys, none of which is in the cluster now.
  void report_nothing_imported() {
    if (counts_.written.count + counts_.unchanged.count + counts_.skipped.count + reported_ > 0) return;
    const std::string why = counts_.expired.count > 0 ? "all keys have expired"
                            : unselected_.count > 0   ? "no key is in the selected buckets"
                            : options_.from_line > line_ + 1
                                ? fmt::format("the input ends at {} {}", records_.unit(), line_)
                            : !recognised_ && options_.from_line <= 1 ? "the text is empty"
                                                                      : "";
    if (!why.empty()) observer_.skipped(local_error("nothing was imported: " + why).error());
  }

  void report_truncated(std::size_t last_line) {
    const std::string message = fmt::format(
        "after line {} the end of the export is missing: the file is truncated, or the export was "
        "interrupted ('kvcli export --resume FILE' continues it)",
        last_line);
    observer_.skipped(local_error(message).error());
  }

  const Environment& environment_;
  Observer& observer_;
  const ImportOptions& options_;
  ExportReader lines_;
  ImportInput records_{lines_};
  std::size_t line_{};  ///< the number of the last line read
  bool recognised_{};   ///< some line was valid
  bool has_invalid_{};
  bool has_context_{};
  bool takes_pieces_{};  ///< the last key has large values, or was not read
  bool awaits_trailer_{};
  bool met_item_{};
  bool refused_{};         ///< the cluster cannot hold that item
  std::uint64_t keys_{};   ///< since the last header
  std::uint64_t items_{};  ///< among `keys_`
  ImportCounts::Lines unselected_;
  std::unordered_set<std::string> audited_;  ///< buckets
  std::size_t reported_{};
  std::optional<LargeImport> large_;
  Source large_source_;
  std::atomic<bool> outage_{};

  std::mutex mutex_;  ///< guards the next three
  std::unordered_set<std::string> in_flight_;
  std::vector<Failure> failures_;
  ImportCounts counts_;

  api::Client::BulkWriter writer_{environment_.client};
};

}  // namespace

Outcome<ImportCounts> import_keys(const Environment& environment, const ImportOptions& options) {
  auto lines = os::LineReader::open(options.file.empty() ? "-" : options.file, os::LineReader::Gzip::decompress);
  if (!lines) return usage_error(lines.error());
  return Import(environment, options, *std::move(lines)).run();
}

}  // namespace starling::backup
