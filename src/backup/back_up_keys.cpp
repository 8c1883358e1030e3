#include "backup/back_up_keys.hpp"

#include <map>
#include <ranges>

#include "backup/client_cluster.hpp"
#include "backup/core/partition_backup.hpp"
#include "backup/core/shared_contexts.hpp"
#include "backup/partition_file.hpp"
#include "backup/saved_atomic.hpp"
#include "format/item.hpp"
#include "format/reserved_bucket.hpp"

namespace starling::backup {
namespace {

/// Produces the records of all atomic keys, like a PartitionBackup.
struct AtomicBackup {
  const Environment& environment;
  const UncompressedBuckets& uncompressed;
  std::optional<Bytes> cursor{};
  bool receipts_refused{};

  bool done() const { return cursor && cursor->empty(); }

  void next(api::Callback<PartitionBackup::Block> then) {
    api::AtomicKeys(environment.client)
        .scan(options(true), [this, then = std::move(then)](const api::Result<api::AtomicPage>& page) mutable {
          if (page || !refuses_receipts(page.error())) return then(take(page));
          receipts_refused = true;
          scan_atomic(
              environment.client, options(false),
              [this, then = std::move(then)](const api::Result<api::AtomicPage>& bare) mutable { then(take(bare)); });
        });
  }

  api::ScanOptions options(bool receipts) const {
    return {.cursor = cursor.value_or(""),
            .timeout = environment.timeout,
            .r = environment.r,
            .all_buckets = true,
            .receipts = receipts};
  }

  /// Returns the records of a page, and moves the cursor past it.
  api::Result<PartitionBackup::Block> take(const api::Result<api::AtomicPage>& page) {
    if (!page) return page.error();
    PartitionBackup::Block block;
    for (const api::AtomicItem& item : page->items) {
      block.push_back(atomic_record(item));
      // A cluster has receipts and compression from the same upgrade on.
      if (!receipts_refused && !uncompressed.contains(item.bucket)) compress_atomic(block.back());
    }
    cursor = page->cursor;
    return block;
  }
};

/// Writes one file of a backup, which it creates with the first records.
class CheckedFile {
 public:
  CheckedFile(Observer& observer, const BackupOptions& options, const Metadata& metadata, std::uint32_t partition,
              BackupReader& totals)
      : totals_(totals),
        options_(options),
        metadata_(metadata),
        partition_(partition),
        checker_({{options.directory, metadata}}, observer, {},
                 {std::bind_front(&CheckedFile::add_to_digest, this), {}}) {}
  CheckedFile(const CheckedFile&) = delete;

  bool empty() const { return !file_; }

  Outcome<> write(const PartitionBackup::Block& block) {
    if (block.empty()) return {};
    if (!file_) {
      auto file = PartitionWriter::create(partition_path(options_.directory, partition_), metadata_);
      if (!file) return std::unexpected(file.error());
      file_.emplace(*std::move(file));
    }
    // An encrypted or streamed file cannot be read back, so its records are checked on their way into it.
    if (metadata_.encrypted() || metadata_.output)
      for (const Record& record : block) checker_.visit_record(record, {partition_});
    return file_->write(block, metadata_.format >= shared_contexts_format);
  }

  Outcome<> finish() {
    const Counts& counts = checker_.counts();
    auto finished = file_.value().finish(
        {counts.keys, counts.deleted, counts.atomic, checker_.faults(), digest_, counts.items, counts.atomic_items});
    if (finished && !options_.share.empty()) share_file(options_.share, options_.directory, metadata_, partition_);
    if (metadata_.output) totals_.add_checked(checker_, file_->bytes());
    return finished;
  }

 private:
  bool add_to_digest(const SavedKey& saved) {
    digest_ = hash_words(digest_, hash64(saved.key), causal::fingerprint(saved.state));
    return true;
  }

  BackupReader& totals_;
  const BackupOptions& options_;
  const Metadata& metadata_;
  std::uint32_t partition_;
  BackupReader checker_;
  std::optional<PartitionWriter> file_;
  std::uint64_t digest_{};
};

/// Shows how far a backup has come. It goes by keys if it knows their number, since one collection may have most.
struct BackupProgress {
  Observer& observer;
  std::uint32_t partitions;
  std::uint64_t expected{}, keys{}, items{}, bytes{};

  void estimate(api::Client& client) {
    if (const auto sizes = api::Buckets(client).sizes())
      for (const api::BucketInfo& bucket : sizes->buckets) expected += bucket.keys;
  }

  void add(std::uint32_t partition, const PartitionBackup::Block& block) {
    for (const Record& record : block) {
      const ring::KeyKind kind = ring::classify(record.key);
      if (record.values > 0 && (ring::holds_plain_values(kind) || ring::is_register(kind)))
        ++(ring::is_item(kind) ? items : keys);
      bytes += size_of(record);
    }
    const double share =
        expected > 0 ? static_cast<double>(keys + items) / static_cast<double>(expected) : 1.0 * partition / partitions;
    observer.progress(std::min(share, 1.0), keys, bytes, items);
  }
};

/// A source of blocks whose first one is asked for at once.
template <class Source>
struct Fetching {
  Fetching(Observer& observer, Source begun)
      : source(std::move(begun)), blocks(observer, std::bind_front(&Source::next, &source)) {
    blocks.start();
  }

  Source source;
  Prefetcher<PartitionBackup::Block> blocks;
};

/// So many partitions share the round trip for their first pages.
constexpr std::size_t partitions_ahead = 16;

struct PartitionRead {
  Outcome<> indexed;  ///< the client's thread may set it while blocks are copied
  std::optional<Fetching<PartitionBackup>> fetching;
};

/// Passes all blocks of the source to `write`, at up to `rate` bytes a second unless that is 0.
template <class Source>
Outcome<> copy_blocks(Fetching<Source>& fetching, std::uint64_t rate,
                      const std::function<Outcome<>(PartitionBackup::Block&)>& write) {
  auto& [source, blocks] = fetching;
  for (bool more = true; more;) {
    auto due = std::chrono::steady_clock::now();
    auto block = blocks.wait();
    if (!block) return std::unexpected(block.error());
    more = !source.done();
    if (more) blocks.start();
    if (rate != 0)
      for (const Record& record : *block) due += std::chrono::nanoseconds(size_of(record) * std::nano::den / rate);
    if (auto written = write(*block); !written) return written;
    std::this_thread::sleep_until(due);
  }
  return {};
}

/// Returns a page without keys, whose flags show which upgrades the cluster has finished. After a failure none is set.
api::StoredPage probe_page(const Environment& environment, std::uint32_t partitions) {
  std::promise<api::StoredPage> promise;
  auto probed = promise.get_future();
  const Bytes one_token = format::encode_ranges({format::ScanRange{}});
  api::Backup(environment.client, partitions)
      .read_ranges(0, one_token, {}, {.r = api::Level::one(), .timeout = environment.timeout},
                   [promise = std::move(promise)](const api::Result<api::StoredPage>& page) mutable {
                     promise.set_value(page ? *page : api::StoredPage());
                   });
  return probed.get();
}

/// Removes the atomic keys from a partition's block. Returns the unexpired ones as records of the file of atomic keys.
PartitionBackup::Block extract_atomic_keys(PartitionBackup::Block& block, const Environment& environment) {
  const auto atomic = std::ranges::stable_partition(
      block, [](const Record& record) { return !ring::is_register(ring::classify(record.key)); });
  PartitionBackup::Block extracted;
  for (Record& record : atomic) {
    const auto saved = format::decode_saved_register(record.states.front());
    if (saved && environment.has_passed(saved->expires)) continue;
    if (!ring::split_item(record.key))
      record.key.erase(0, ring::reserved_bucket.size() + 1 + ring::atomic_prefix.size());
    extracted.push_back(std::move(record));
  }
  block.erase(atomic.begin(), atomic.end());
  return extracted;
}

bool needs_receipts_format(const Record& record) {
  const auto saved = format::decode_saved_register(record.states.front());
  return saved && (!saved->receipts.empty() || saved->type != ValueType::string);
}

/// Raises the format before a block is saved that older programs would misread, even when they resume a backup.
Outcome<> raise_format(const PartitionBackup::Block& block, bool may_share, const std::string& directory,
                       Metadata& metadata) {
  const bool has_first_item = !metadata.collections && std::ranges::any_of(block, is_item);
  const bool shares_first = may_share && metadata.format < shared_contexts_format && has_long_contexts(block);
  if (!has_first_item && !shares_first) return {};
  metadata.collections |= has_first_item;
  metadata.format = std::max(metadata.format, shares_first ? shared_contexts_format : receipts_format);
  return metadata.output ? Outcome<>() : save_metadata(directory, metadata);
}

}  // namespace

Outcome<> back_up_keys(const Environment& environment, const BackupOptions& options, const Chain& base,
                       Metadata& metadata, BackupReader& reader) {
  Observer& observer = environment.observer;
  ClientCluster cluster(environment, metadata.partitions);
  const UncompressedBuckets uncompressed = uncompressed_buckets(metadata.buckets);
  const api::StoredPage probed = probe_page(environment, metadata.partitions);
  // The partitions' pages can bring the atomic keys only if they are read at a majority.
  const bool single_pass = base.empty() && probed.compressed &&
                           environment.quorums.count(environment.save_level()) >= environment.quorums.majority();
  std::error_code ignored;
  const bool resumes =
      !metadata.output && std::ranges::any_of(std::views::iota(0U, metadata.partitions), [&](std::uint32_t partition) {
        return std::filesystem::exists(partition_path(options.directory, partition), ignored);
      });
  // A resumed backup does not read all partitions, and an archive takes one file at a time, so both list the atomic
  // keys afterwards.
  bool lists_atomic_keys = resumes || metadata.output;
  CheckedFile atomic_keys(observer, options, metadata, atomic_file, reader);
  bool has_receipts = false;
  const auto write_atomic = [&](const PartitionBackup::Block& block) {
    has_receipts = has_receipts || std::ranges::any_of(block, needs_receipts_format);
    return atomic_keys.write(block);
  };
  BackupProgress progress{observer, metadata.partitions};
  if (base.empty() && !resumes) progress.estimate(environment.client);
  std::map<std::uint32_t, PartitionRead> reads;
  const auto begin_read = [&](std::uint32_t partition) {
    if (resumes && read_index(partition_path(options.directory, partition), metadata) &&
        is_undamaged(options.directory, metadata, partition))
      return;
    PartitionRead& read = reads[partition];
    IndexCursor index = open_index(base, partition, [&read](const Failure& damage) {
      read.indexed = local_error(damage.error.message + ". Put that file back, or take a full backup");
    });
    if (!read.indexed) return;
    PartitionBackup source(cluster, partition, base.empty() ? std::nullopt : std::optional(std::move(index)),
                           uncompressed, single_pass);
    if (metadata.output) source.announce_chunks();
    read.fetching.emplace(observer, std::move(source));
  };
  for (std::uint32_t partition = 0, begun = 0; partition < metadata.partitions; ++partition) {
    while (begun < metadata.partitions && reads.size() < partitions_ahead) begin_read(begun++);
    if (const auto read = reads.extract(partition)) {
      auto& [indexed, fetching] = read.mapped();
      if (!fetching) return indexed;
      CheckedFile file(observer, options, metadata, partition, reader);
      auto saved = copy_blocks(*fetching, options.rate, [&](PartitionBackup::Block& block) {
        progress.add(partition, block);
        if (auto raised = raise_format(block, probed.baselines, options.directory, metadata); !raised) return raised;
        const auto atomic = single_pass ? extract_atomic_keys(block, environment) : PartitionBackup::Block();
        const auto written = file.write(block);
        return written && !lists_atomic_keys ? write_atomic(atomic) : written;
      });
      if (saved) saved = indexed;
      if (saved) saved = file.finish();
      if (!saved) return saved;
      lists_atomic_keys |= !single_pass && fetching->source.met_atomic_keys();
    }
    if (!metadata.output) reader.read(partition);
  }
  if (metadata.base) return {};
  bool receipts_refused = false;
  if (lists_atomic_keys) {
    Fetching listing(observer, AtomicBackup{environment, uncompressed});
    if (auto saved = copy_blocks(listing, options.rate, write_atomic); !saved) return saved;
    receipts_refused = listing.source.receipts_refused;
  }
  if (atomic_keys.empty()) {  // an interrupted run may have had some
    for (const char* suffix : {"", ".part"})
      if (!metadata.output) std::filesystem::remove(partition_path(options.directory, atomic_file) += suffix, ignored);
    return {};
  }
  if (auto finished = atomic_keys.finish(); !finished) return finished;
  if (has_receipts) metadata.format = std::max(metadata.format, receipts_format);
  if (receipts_refused)
    observer.note(
        "receipts of atomic keys are NOT in this backup, so a write that is retried after a restore "
        "can apply again: upgrade all nodes, then run 'kvcli cluster upgrade finish'");
  if (!metadata.output) reader.read_atomic();
  return {};
}

}  // namespace starling::backup
