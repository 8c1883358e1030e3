#include "backup/backup_reader.hpp"

#include <fmt/format.h>

#include "backup/archive.hpp"
#include "backup/archive_reader.hpp"
#include "backup/core/partition_backup.hpp"
#include "backup/core/partition_clock.hpp"
#include "backup/partition_file.hpp"
#include "backup/saved_atomic.hpp"
#include "client/cluster_view.hpp"
#include "format/key.hpp"

namespace starling::backup {

BackupReader::BackupReader(Chain chain, Observer& observer, Selection selection, Visitor visitor)
    : chain_(std::move(chain)), observer_(observer), selection_(std::move(selection)), visitor_(std::move(visitor)) {
  const auto& [directory, metadata] = chain_.front();
  if (metadata.format > 1) return;
  // Format 1 spreads the chunks of a value over all files. Damage is reported by read().
  for (std::uint32_t partition = 0; partition < metadata.partitions; ++partition) {
    (void)read_partition(directory, metadata, partition, [this](const Record& record, Location location) {
      catalog_.add(record, location);
      return !observer_.cancelled();
    });
  }
}

void BackupReader::read_all(const std::function<bool()>& continues) {
  shows_progress_ = true;
  const auto archive = metadata().input;
  const auto reads_on = [&] { return continues() && !(archive && archive->failed()); };
  for (std::uint32_t partition = 0; partition < metadata().partitions && reads_on(); ++partition) {
    if (visitor_.partition && !visitor_.partition(partition)) return;
    read(partition);
  }
  if (reads_on() &&
      (archive ? archive->is_next(partition_path("", atomic_file)) : chain_.back().metadata.counts.atomic > 0))
    read_atomic();
  if (!archive || !continues() || (archive->failed() && damaged())) return;
  auto finished = finish_archive(chain_.front());
  if (!finished) return report(finished.error());
  chain_.front().metadata = *std::move(finished);
}

void BackupReader::add_checked(const BackupReader& checker, std::uint64_t bytes) {
  const Counts& added = checker.counts_;
  counts_ = {counts_.keys + added.keys,     counts_.deleted + added.deleted, counts_.bytes + bytes,
             counts_.atomic + added.atomic, counts_.items + added.items,     counts_.atomic_items + added.atomic_items};
  faults_ += checker.faults_;
}

void BackupReader::read(std::uint32_t partition) {
  for (std::size_t depth = 0; depth < chain_.size(); ++depth) read_file(depth, partition);
  show_progress(0);
}

/// Goes by bytes, because one collection may be most of a backup.
void BackupReader::show_progress(std::uint64_t bytes_of_file) const {
  if (!shows_progress_) return;
  const std::uint64_t bytes = counts_.bytes + bytes_of_file;
  std::optional<double> share;
  if (chain_.front().metadata.finished())
    share = static_cast<double>(bytes) / static_cast<double>(std::max(bytes, total_bytes()));
  observer_.progress(share, counts_.all_keys(), bytes, counts_.all_items());
}

std::uint64_t BackupReader::total_bytes() const {
  std::uint64_t bytes = 0;
  for (const ChainLink& link : chain_) bytes += link.metadata.counts.bytes;
  return bytes;
}

void BackupReader::read_atomic() { read_file(chain_.size() - 1, atomic_file); }

bool BackupReader::visit_record(const Record& record, Location location) {
  const std::size_t depth = location.depth;
  const std::uint32_t partition = location.partition;
  if (partition == atomic_file) return visit_atomic(record, depth);
  if (chain_[depth].metadata.format > 1) catalog_.add(record, std::move(location));
  if (is_client_key(record) || ring::classify(record.key) == ring::KeyKind::chunk)
    has_compressed_ = has_compressed_ || has_compressed_value(record, false);
  if (is_client_key(record)) return visit_plain(record, depth);
  if (visitor_.chunk && ring::classify(record.key) == ring::KeyKind::chunk) return visitor_.chunk(record);
  if (const auto key = visitor_.announced ? announced_in(record) : std::nullopt) return visit_announced(*key);
  if (auto clock = depth == 0 && visitor_.clock ? clock_in(record) : std::nullopt)
    visitor_.clock(partition, *std::move(clock));
  const bool atomic = chain_[depth].metadata.base && ring::is_register(ring::classify(record.key));
  return !atomic || visit_atomic(record, depth);
}

void BackupReader::read_file(std::size_t depth, std::uint32_t partition) {
  const ChainLink& link = chain_[depth];
  if (link.metadata.format > 1) catalog_ = {};
  if (reject_foreign(link, partition)) return;
  constexpr std::uint64_t records_per_progress = 1000;
  std::uint64_t records = 0;
  const auto bytes =
      read_partition(link.directory, link.metadata, partition, [&](const Record& record, Location location) {
        location.depth = depth;
        if (++records % records_per_progress == 0) show_progress(location.offset);
        return visit_record(record, std::move(location));
      });
  if (!bytes) return report(bytes.error());
  counts_.bytes += *bytes;
  if (!link.metadata.keys.encrypts()) return;
  const std::string path = partition_path(link.directory, partition);
  const auto note = read_note(path, link.metadata);
  if (!note) return report(note.error());
  const auto summary = FileSummary::decode(*note);
  counts_.keys += summary.keys;
  counts_.deleted += summary.deleted;
  counts_.atomic += summary.atomic;
  counts_.items += summary.items;
  counts_.atomic_items += summary.atomic_items;
  if (summary.unreadable > 0)
    report(
        local_error(fmt::format("{} has {} with an unreadable value", path, count_keys(summary.unreadable))).error());
}

bool BackupReader::is_current(BytesView key, std::size_t depth) {
  if (depth == 0) return true;
  const Token token = ring::token_of(key);
  const auto partition = static_cast<std::uint32_t>(client::partition_of(token, chain_.front().metadata.partitions));
  // With a damaged index no older record counts, because its key may have been deleted.
  if (std::exchange(indexed_, partition) != partition) {
    index_damaged_ = false;
    index_ = open_index(chain_, partition, [this](const Failure& damage) {
      index_damaged_ = true;
      report(damage);
    });
  }
  return index_.seek(token).index.is_current(key, depth);
}

bool BackupReader::is_deleted(BytesView key, bool atomic) {
  const Token token = ring::token_of(key);
  // A deleted atomic key keeps its row for a minute, so only the lack of a newer record shows the delete.
  const bool is_gone = atomic ? !damaged() && !changed_atomic_.contains(token.value)
                              : index_.seek(token).index.within({token, token}).empty();
  return is_gone && !index_damaged_ && std::ranges::all_of(chain_, [](const ChainLink& link) {
           return link.metadata.finished() && !link.metadata.may_lack_writes();
         });
}

bool BackupReader::visit_atomic(const Record& record, std::size_t depth) {
  has_compressed_ = has_compressed_ || has_compressed_value(record, true);
  auto item = atomic_in(record);
  if (!item) report(local_error(fmt::format("atomic key {} is unreadable", quote_key(record.key))).error());
  if (!item || !selection_.contains(item->bucket, item->key, item->collection)) return true;
  const Bytes key = register_name(*item);
  if (!is_current(key, depth))
    return !visitor_.deleted_atomic || !is_deleted(key, true) || visitor_.deleted_atomic(*std::move(item));
  if (visitor_.deleted_atomic && chain_[depth].metadata.base) changed_atomic_.insert(ring::token_of(key).value);
  ++counts_.atomic;
  counts_.atomic_items += item->collection.empty() ? 0 : 1;
  return !visitor_.atomic || visitor_.atomic(*std::move(item));
}

bool BackupReader::reject_foreign(const ChainLink& link, std::uint32_t partition) {
  const auto& [directory, metadata] = link;
  if (!metadata.finished()) return false;
  const auto path = partition_path(directory, partition);
  const auto expected = metadata.checksums.find(path.filename());
  if (expected == metadata.checksums.end() || expected->second == last_checksum(path, metadata)) return false;
  if (!is_undamaged(directory, metadata, partition)) return false;
  report(local_error(path.string() + " belongs to another backup or partition").error());
  return true;
}

bool BackupReader::matches_metadata() const {
  if (chain_.size() == 1 && selection_.has_everything() && !chain_.front().metadata.locked())
    return counts_ == chain_.front().metadata.counts;
  return counts_.bytes == total_bytes();
}

void BackupReader::report(const Failure& damage) {
  ++faults_;
  observer_.skipped(damage);
}

bool BackupReader::visit_announced(const Record& record) {
  const auto [bucket, key, collection] = client_names(record.key);
  auto state = decode_state(record.states);
  if (!state || !selection_.contains(bucket, key, collection)) return true;  // the key's own record reports damage
  SavedKey saved{record.key, *std::move(state), {}, last_write_wins(metadata().buckets, bucket)};
  for (const large::Manifest& value : manifests_of(saved.state))
    saved.large_values.push_back({value, std::vector<Location>(chunk_count(value))});
  return visitor_.announced(std::move(saved));
}

bool BackupReader::visit_plain(const Record& record, std::size_t depth) {
  const auto [bucket, key, collection] = client_names(record.key);
  if (!selection_.contains(bucket, key, collection)) return true;
  if (!is_current(record.key, depth)) {
    if (!visitor_.deleted_plain || record.values == 0 || !is_deleted(record.key, false)) return true;
    auto state = decode_state(record.states);
    return !state || visitor_.deleted_plain({record.key, *std::move(state), {}});
  }
  ++(record.values == 0 ? counts_.deleted : collection.empty() ? counts_.keys : counts_.items);
  auto saved = catalog_.resolve(record);
  if (saved) {
    for (const causal::Sibling& sibling : saved->state.siblings) has_deadlines_ |= sibling.expires != 0;
    saved->latest = last_write_wins(chain_.front().metadata.buckets, bucket);
    return !visitor_.plain || visitor_.plain(*std::move(saved));
  }
  const std::string name = quote_key(key) + (collection.empty() ? "" : " of collection " + quote_key(collection)) +
                           (bucket.empty() ? "" : " in bucket " + quote_key(bucket));
  report(local_error(fmt::format("key {} is unreadable: the backup lacks part of its value", name)).error());
  return true;
}

}  // namespace starling::backup
