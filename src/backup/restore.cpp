#include <fmt/format.h>

#include <atomic>
#include <mutex>

#include "backup/atomic_restore.hpp"
#include "backup/backup.hpp"
#include "backup/backup_reader.hpp"
#include "backup/client_cluster.hpp"
#include "backup/core/key_restore.hpp"
#include "backup/find_origin.hpp"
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

void count_fate(RestoreCounts& counts, Fate fate, bool atomic) {
  switch (fate) {
    case Fate::written: ++counts.restored; break;
    case Fate::unchanged: ++counts.unchanged; break;
    case Fate::kept: ++(atomic ? counts.atomic_kept : counts.kept); break;
    case Fate::deleted: ++counts.deleted; break;
    case Fate::expired: ++counts.expired; break;
    case Fate::removed: ++counts.removed; break;
    case Fate::none: break;
  }
}

}  // namespace

Outcome<> restore_backup(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                         const std::string& cluster_id, RestoreCounts& counts) {
  Observer& observer = environment.observer;
  const auto origin = find_origin(environment, options.directory, metadata, cluster_id);
  if (!origin) return std::unexpected(origin.error());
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
  std::mutex counting;  // a key that needs no request ends on this thread
  const auto counted = [&](const Completion& done, bool atomic) {
    return on_success(done, [&counts, &counting, done, atomic](Fate fate) {
      {
        const std::lock_guard lock(counting);
        count_fate(counts, fate, atomic);
      }
      done({});
    });
  };
  environment.now_ms();  // asks a node, which callbacks cannot
  for (std::uint32_t partition = 0; partition < metadata.partitions && continues(); ++partition) {
    reader.read(partition, [&](SavedKey saved) {
      writer.run(saved.key, weight_of(saved), [&](const Completion& done) {
        restore_key(cluster, source, std::move(saved), mode, counted(done, false), *origin);
      });
      return continues();
    });
  }
  const Overwrite overwrite = options.replace                  ? Overwrite::always
                              : metadata.cluster == cluster_id ? Overwrite::if_older
                                                               : Overwrite::never;
  std::atomic<bool> receipts_refused = false;
  reader.read_atomic([&](api::AtomicItem saved) {
    if (!continues()) return false;
    writer.run(saved.key, saved.key.size() + saved.value.size() + saved.receipts.size(), [&](const Completion& done) {
      restore_atomic(environment, overwrite, std::move(saved), counted(done, true),
                     [&receipts_refused] { receipts_refused = true; });
    });
    return true;
  });
  const auto report = writer.finish();
  if (receipts_refused)
    observer.note(
        "receipts of atomic keys were NOT restored, so a retried write can apply again: a cluster takes them "
        "only after its upgrade is finished");
  const auto& failed = report.failed.empty() ? report.in_doubt : report.failed;
  if (failed.empty() && !observer.cancelled()) {
    if (!reader.damaged()) return {};
    return local_error(fmt::format("{} keys restored, but not all: the backup is {}", counts.restored,
                                   metadata.finished() ? "damaged" : "unfinished"));
  }
  observer.note("the restore is incomplete: it is safe to run the same command again");
  if (observer.cancelled()) return local_error("interrupted");
  if (failed.front().error.code == api::ErrorCode::unsupported && failed.front().error.message.contains("no method"))
    return local_error("a node runs an earlier release than this kvcli: upgrade all nodes before the restore");
  return cluster_error(failed.front().error);
}

}  // namespace starling::backup
