#include <fmt/format.h>

#include "backup/backup.hpp"
#include "backup/backup_reader.hpp"
#include "backup/client_cluster.hpp"
#include "backup/core/key_restore.hpp"
#include "backup/partition_file.hpp"

namespace starling::backup {
namespace {

/// Returns the bytes that the restore of a key has in flight.
std::size_t weight_of(const SavedKey& saved) {
  constexpr std::size_t chunk_window = 1024 * 1024;
  std::size_t bytes = saved.key.size() + (saved.large_values.empty() ? 0 : chunk_window);
  for (const causal::Sibling& sibling : saved.state.siblings) bytes += sibling.value.size();
  return bytes;
}

}  // namespace

Outcome<std::uint64_t> restore_backup(const Environment& environment, const Metadata& metadata,
                                      const RestoreOptions& options) {
  Observer& observer = environment.observer;
  ClientCluster cluster(environment, metadata.partitions);
  const RecordSource source = [&](const Location& location) -> api::Result<Record> {
    auto record = observer.cancelled() ? local_error("interrupted") : read_record(options.directory, location);
    if (!record) return record.error().error;
    return *std::move(record);
  };
  const RestoreMode mode = options.replace ? RestoreMode::replace : RestoreMode::join;
  BackupReader reader(options.directory, metadata, observer, options.buckets, options.prefix);
  api::Client::BulkWriter writer(environment.client);
  const auto continues = [&] {
    const auto progress = writer.progress();
    return progress.failed + progress.in_doubt == 0 && !observer.cancelled();
  };
  std::uint64_t keys = 0;
  for (std::uint32_t partition = 0; partition < metadata.partitions && continues(); ++partition) {
    reader.read(partition, [&](SavedKey saved) {
      keys += saved.state.live() ? 1 : 0;
      writer.run(saved.key, weight_of(saved),
                 [&](Completion done) { restore_key(cluster, source, std::move(saved), mode, std::move(done)); });
      return continues();
    });
  }
  const auto report = writer.finish();
  const auto& failed = report.failed.empty() ? report.in_doubt : report.failed;
  if (failed.empty() && !observer.cancelled()) {
    if (!reader.damaged()) return keys;
    return local_error(fmt::format("{} keys restored, but not all: the backup is {}", keys,
                                   metadata.finished() ? "damaged" : "unfinished"));
  }
  observer.note("the restore is incomplete: it is safe to run the same command again");
  if (observer.cancelled()) return local_error("interrupted");
  if (failed.front().error.code == api::ErrorCode::unsupported)
    return local_error("a node runs an earlier release than this kvcli: upgrade all nodes before the restore");
  return cluster_error(failed.front().error);
}

}  // namespace starling::backup
