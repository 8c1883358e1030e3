#pragma once

#include <atomic>
#include <mutex>
#include <unordered_set>

#include "backup/backup.hpp"
#include "backup/backup_reader.hpp"
#include "backup/chunk_feed.hpp"
#include "backup/core/foreign_dots.hpp"
#include "backup/core/history_closing.hpp"

namespace starling::backup {

/// Restores many keys at a time, and counts their fates.
class KeyWriter {
 public:
  KeyWriter(const Environment& environment, const Chain& chain, RestoreRule rule, Origin origin,
            DefaultsByBucket defaults, bool items, RestoreCounts& counts, RestoredHistory* history);

  BackupReader::Visitor visitor();
  /// Starts to restore a key whose chunks go to the returned feed, which must then be drained. Returns null if it skips
  /// the key. If a chunk never comes, the key keeps its values, and is in no count.
  std::unique_ptr<ChunkFeed> add_announced(SavedKey saved);
  /// Returns whether a restore gives the key a value. Otherwise it can only delete.
  bool has_value(const SavedKey& saved) const;
  /// Applies to the keys that are added from now on.
  void set_origin(Origin origin) { origin_ = origin; }
  bool continues() const;

  /// From now on, a saved key without a value is held back if the cluster has a value for it. An exact restore drops
  /// such a plain key, and leaves it to visit_extra_keys().
  void hold_deletes() { holds_deletes_ = rule_.mode == RestoreMode::join || rule_.mode == RestoreMode::exact; }
  /// Ends that, and starts to restore those keys. Call it after finish().
  void release_deletes();

  /// Waits for all keys, and returns the first failure.
  Outcome<> finish();
  /// Fails if atomic keys or items were left out. Call it after finish().
  Outcome<> check_complete() const;

 private:
  using OnFate = std::function<void(api::Result<Fate>)>;

  OnFate counted(const Completion& done, ring::KeyKind kind);
  /// Acts as counted(), except that a key whose home is another site does not stop the restore.
  OnFate counted_if_at_home(const Completion& done, ring::KeyKind kind);
  /// Acts as counted(), and adds a plain key to the history.
  OnFate recorded(const Completion& done, const SavedKey& saved);
  /// Returns false for what is left of the time when a bucket's items were of the other kind, such as tombstones.
  bool can_hold(BytesView key) const;
  bool add_plain(SavedKey saved);
  /// Restores a plain key or holds it back. Calls `done` in place of `then` if it holds it back.
  void start_plain(SavedKey saved, Cluster& cluster, const RecordSource& source, OnFate then, const Completion& done);
  void hold_back(SavedKey saved);
  bool add_atomic(api::AtomicItem saved);
  bool delete_plain(SavedKey older);
  bool delete_atomic(api::AtomicItem older);
  api::Result<Record> load(const Location& location) const;

  const Environment& environment_;
  const Chain& chain_;
  RestoreRule rule_;
  Origin origin_;
  DefaultsByBucket defaults_;  ///< of the cluster
  bool items_;                 ///< false: the cluster has no collections, and the backup only deleted items
  RestoreCounts& counts_;
  RestoredHistory* history_;                      ///< null if there is nothing to close
  std::unordered_set<std::uint64_t> tombstones_;  ///< hashes of the keys whose deletes are joined as they were saved
  std::mutex counting_;                           ///< a key that needs no request ends on the job's thread
  std::atomic<bool> receipts_refused_ = false;
  bool holds_deletes_{};
  std::vector<SavedKey> held_plain_;
  std::vector<api::AtomicItem> held_atomic_;
  std::uint64_t not_at_home_ = 0;
  std::string home_refusal_;
  std::set<std::string> undeclared_;  ///< the quoted names of plain buckets of which atomic items are saved
  ClientCluster cluster_{environment_, chain_.front().metadata.partitions};
  /// Nodes know neither the bucket of a chunk, nor the saved settings, which are restored last.
  std::set<std::string, std::less<>> uncompressed_ = uncompressed_buckets(defaults_);
  ClientCluster uncompressed_cluster_{
      environment_, api::Backup(environment_.client, chain_.front().metadata.partitions).uncompressed()};
  RecordSource source_ = std::bind_front(&KeyWriter::load, this);
  api::Client::BulkWriter writer_{environment_.client};  ///< last, because its destructor waits for the keys
};

}  // namespace starling::backup
