#include "backup/backup_reader.hpp"

#include <fmt/format.h>

#include "backup/partition_file.hpp"
#include "backup/saved_atomic.hpp"
#include "ring/key.hpp"

namespace starling::backup {

BackupReader::BackupReader(std::filesystem::path directory, const Metadata& metadata, Observer& observer,
                           Buckets buckets, std::string prefix)
    : directory_(std::move(directory)),
      metadata_(metadata),
      observer_(observer),
      buckets_(std::move(buckets)),
      prefix_(std::move(prefix)) {
  if (metadata_.format > 1) return;
  // Format 1 spreads the chunks of a value over all files. Damage is reported by read().
  for (std::uint32_t partition = 0; partition < metadata_.partitions; ++partition) {
    (void)read_partition(directory_, metadata_.format, partition, [this](const Record& record, Location location) {
      catalog_.add(record, location);
      return !observer_.cancelled();
    });
  }
}

void BackupReader::read(std::uint32_t partition, const std::function<bool(SavedKey)>& visit) {
  if (reject_foreign(partition)) return;
  const bool self_contained = metadata_.format > 1;
  if (self_contained) catalog_ = {};
  const auto bytes =
      read_partition(directory_, metadata_.format, partition, [&](const Record& record, Location location) {
        if (self_contained) catalog_.add(record, location);
        auto saved = check(record);
        return !saved || !visit || visit(*std::move(saved));
      });
  if (!bytes) report(bytes.error());
  counts_.bytes += bytes.value_or(0);
  observer_.progress((partition + 1.0) / metadata_.partitions, counts_.keys, counts_.bytes);
}

void BackupReader::read_atomic(const std::function<bool(api::AtomicItem)>& visit) {
  if (metadata_.counts.atomic == 0 || reject_foreign(atomic_file)) return;
  const auto bytes = read_partition(directory_, metadata_.format, atomic_file, [&](const Record& record, Location) {
    auto item = atomic_in(record);
    if (!item) report(local_error(fmt::format("atomic key {} is unreadable", quote_key(record.key))).error());
    if (!item || !selects(buckets_, item->bucket) || !item->key.starts_with(prefix_)) return true;
    ++counts_.atomic;
    return !visit || visit(*std::move(item));
  });
  if (!bytes) report(bytes.error());
  counts_.bytes += bytes.value_or(0);
}

bool BackupReader::reject_foreign(std::uint32_t partition) {
  const auto path = partition_path(directory_, partition);
  const auto expected = metadata_.checksums.find(path.filename());
  if (!metadata_.finished() || expected == metadata_.checksums.end() || expected->second == last_checksum(path))
    return false;
  if (!read_partition(directory_, metadata_.format, partition, [](const Record&, Location) { return true; }))
    return false;
  report(local_error(path.string() + " belongs to another backup or partition").error());
  return true;
}

void BackupReader::report(const Failure& damage) {
  damaged_ = true;
  observer_.skipped(damage);
}

std::optional<SavedKey> BackupReader::check(const Record& record) {
  const auto [bucket, key] = ring::split_names(record.key);
  if (!is_client_key(record) || !selects(buckets_, bucket) || !key.starts_with(prefix_)) return std::nullopt;
  ++(record.values > 0 ? counts_.keys : counts_.deleted);
  auto saved = catalog_.resolve(record);
  if (saved) {
    for (const causal::Sibling& sibling : saved->state.siblings) has_deadlines_ |= sibling.expires != 0;
    const auto defaults = metadata_.buckets.find(std::string(bucket));
    saved->latest = defaults != metadata_.buckets.end() && defaults->second.replace == true;
    return saved;
  }
  const std::string name = quote_key(key) + (bucket.empty() ? "" : " in bucket " + quote_key(bucket));
  report(local_error(fmt::format("key {} is unreadable: the backup lacks part of its value", name)).error());
  return std::nullopt;
}

}  // namespace starling::backup
