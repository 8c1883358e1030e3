#pragma once

#include <map>
#include <memory>
#include <vector>

#include "backup/core/partition_backup.hpp"
#include "sim/check/history.hpp"
#include "sim/workloads/backup_client.hpp"
#include "sim/workloads/file_clients.hpp"

namespace starling::sim {

/// Runs the backup and restore logic of `kvcli` beside the clients. It saves partitions, mostly incrementally, and
/// restores backups of any age, concurrently and with interruptions. Joins, and the deletes that a newer backup has
/// found, must be invisible to clients. The keys of FileClients are also replaced and deleted, and must stay readable.
/// Each finished backup is recorded as a read of its partition's keys.
class Archivist {
 public:
  Archivist(World& world, FileClients& files, History& history, std::uint64_t seed);

  void start(Instant until);
  /// Returns the number of keys restored, and of large values among them.
  std::size_t restored() const { return restored_; }
  std::size_t restored_large() const { return restored_large_; }

 private:
  using Saved = std::shared_ptr<MemoryBackup>;

  void act();
  void start_backup();
  void continue_backup(PartitionId partition, const std::shared_ptr<backup::PartitionBackup>& source,
                       const Saved& saved, const std::vector<Op>& reads);
  void record(const MemoryBackup& saved, std::vector<Op> reads);
  void restore(const Saved& saved, const backup::SavedKey& key);
  bool is_deleted_in_newer_backup(const backup::SavedKey& older) const;
  void restore_deletion(const backup::SavedKey& older);
  void submit(const gateway::Operation& operation, const std::function<void(gateway::Outcome)>& then, int attempts);

  World& world_;
  FileClients& files_;
  History& history_;
  Random random_;
  Instant until_;
  BackupClient cluster_;
  std::vector<Saved> backups_;
  std::map<PartitionId, Saved> newest_;
  std::size_t restored_{};
  std::size_t restored_large_{};
};

}  // namespace starling::sim
