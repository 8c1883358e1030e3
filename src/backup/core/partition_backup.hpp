#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "backup/core/change_search.hpp"
#include "backup/core/partition_clock.hpp"

namespace starling::backup {

/// The buckets whose compression is off.
using UncompressedBuckets = std::set<Bytes, std::less<>>;

/// An archive is read only once, and the restore of a chunk needs its key. There, a copy of the key's record therefore
/// *announces* its chunks, which follow without a gap. If they break off, the announcement is void.
Record announcement_of(const Record& key);
/// Returns the announced record, or nothing if this is no announcement.
std::optional<Record> announced_in(const Record& record);

/// Produces the records of one partition: its client keys, each after the chunks of its large values, and
/// then its clock and its index. An incremental backup has only the changed keys, atomic ones among them. Items count
/// as client keys; with many of them, blocks end with parts of the index.
///
/// Chunks are read through the manifest, whichever partitions hold them. If they are gone, the value was replaced, and
/// the page is read again. A value that is still there then is damaged in the cluster: its key is saved without the
/// missing chunks, and Catalog::resolve() fails for it.
///
/// Plain values are saved as they are stored. Chunks and atomic values arrive as originals, and are compressed again.
class PartitionBackup {
 public:
  using Block = std::vector<Record>;

  /// `base`: of an incremental backup, the index of the chain that it continues.
  /// `single_pass`: a full backup's pages come with the atomic keys and without chunks. Needs nodes of release 0.5.0.
  PartitionBackup(Cluster& cluster, std::uint32_t partition, std::optional<IndexCursor> base = {},
                  UncompressedBuckets uncompressed = {}, bool single_pass = false)
      : cluster_(cluster),
        partition_(partition),
        single_pass_(single_pass),
        base_(std::move(base)),
        uncompressed_(std::move(uncompressed)) {}

  /// Makes it announce the chunks of each key.
  void announce_chunks() { announces_ = true; }
  bool done() const { return done_; }
  /// Returns whether the partition has atomic keys, which a full backup saves separately.
  bool met_atomic_keys() const { return met_atomic_keys_; }
  /// Sends a request or two, and yields the next records, possibly none. After an error the call can be repeated.
  void next(api::Callback<Block> then);

 private:
  Block on_page(api::StoredPage page);
  /// Queues the large values of a key that are not saved yet. Returns false if one has proved unreadable.
  bool add_pending(const Record& record, bool compress);
  api::Result<Block> on_chunks(const api::Result<Bytes>& bytes);
  /// Appends the page's keys to `block` if all their chunks are saved.
  Block finish_page(Block block);
  /// Appends the index to `block` if nothing is left to read.
  Block finish_partition(Block block);
  /// Appends a part of the index to `block` if one is full.
  Block with_index_part(Block block);

  struct Progress {
    std::uint64_t bytes{};
    int failures{};
    bool compress{};
  };

  struct Pending {
    large::Manifest value;
    Bytes key;
    std::optional<Record> announcement{};  ///< of the key's first value, until it has been yielded
    std::uint64_t state{};                 ///< a hash of the key's dots
  };

  Cluster& cluster_;
  std::uint32_t partition_;
  bool single_pass_;
  std::optional<IndexCursor> base_;     ///< until the summaries have arrived
  std::optional<ChangeSearch> search_;  ///< from then on
  RowIndex index_;                      ///< of a full backup
  std::vector<RowIndex::Row> rows_;     ///< of `page_`, also those that are not saved
  Bytes cursor_;                        ///< of `page_`
  api::StoredPage page_;
  std::vector<Pending> pending_;  ///< of `page_`; the last is being read
  std::map<large::UploadId, Progress> progress_;
  std::map<Bytes, std::uint64_t> announced_;  ///< Pending::state of the keys of `page_` whose announcements hold
  UncompressedBuckets uncompressed_;
  PartitionClock clock_;
  bool announces_{};
  bool has_probed_{};
  bool done_{};
  bool met_atomic_keys_{};
  bool splits_index_ = base_ && base_->window().tokens != all_tokens;  ///< the partition has or had items
};

}  // namespace starling::backup
