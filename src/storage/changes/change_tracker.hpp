#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "causal/offer.hpp"
#include "storage/changes/change_cache.hpp"
#include "storage/changes/item_changes.hpp"
#include "storage/changes/reaped_dots.hpp"
#include "storage/changes/written.hpp"

namespace starling::storage {

/// Tells the readers of a shard which keys have changed, and whether a delete may be missing from that answer. The
/// readers are other replicas, links, the change feed and watches. They rely on one rule:
///
///   If a reader holds a value that this replica has dropped, its next complete pass either names that key, or says
///   that deletes may be missing.
///
/// A reader's position is a set of dots, and a key is named if it has had a dot outside that set. The rows show such
/// dots until their tombstones are reaped. After that, two caches may still name the key: ChangeCache for links and the
/// feed, and ItemChanges for watches. Otherwise the *bounds*, ReapedDots, say which readers may have missed it.
///
/// The shard reports events, and this class draws the consequences:
///
/// | Event                | Bounds that rise     | Caches dropped   | Why                                             |
/// |----------------------|----------------------|------------------|-------------------------------------------------|
/// | on_row_written       |                      |                  | Both caches record the new dots.                |
/// | on_tombstones_reaped | of the keys' kinds   |                  | A walk cannot find a delete that has no row.    |
/// | on_merging           | of the key's kind    |                  | The sender may have reaped the tombstone that   |
/// |                      |                      |                  | the merge drops. The caches still name it.      |
/// | on_value_lost        | of the key's kind    | both             | No row and no cache names the key.              |
/// | on_page_pulled       | all of the sender's  |                  | They belong to the dots that the pull adopts.   |
/// | on_adopting_pull     |                      | each that misses | The dots may stand for deletes that no row has  |
/// |                      |                      | a delete         | brought.                                        |
/// | on_offer_received    | for_sites            |                  | A third site may lack what the source reaped.   |
/// | on_adopting_offer    | imported; after a    | ChangeCache,     | A resync has replaced the deletes by tombstones |
/// |                      | resync also resynced | after a resync   | only for the values that were here.             |
/// | on_partition_reset   |                      | both             | `seen` shrinks, so old dots can arrive again.   |
/// | on_loaded            | those of a damaged   | all partitions'  | After a failed commit, the next writes get the  |
/// |                      | or older record      |                  | same dots. Older releases kept no bounds.       |
///
/// No bound falls, not even when its partition is dropped. A bound that is too high only makes a reader start again.
///
/// The model test, tests/contract/links_model_test.cpp with change_tracker_test.cpp, fails without any one entry of the
/// table. It does not concern reaped_ms(), which serves retried writes.
class ChangeTracker {
 public:
  /// They differ in the deletes that concern them.
  enum class Reader : std::uint8_t {
    replica,        ///< all
    link,           ///< those of plain keys and items, also if only another site can miss them
    feed,           ///< those of clients' keys and items
    register_feed,  ///< those of atomic keys and items
    watch,          ///< those of items
  };
  /// Where a merged row comes from.
  enum class Source : std::uint8_t {
    page,    ///< a pull or a link, which brings the sender's bounds too
    write,   ///< usually a write that has just been made
    repair,  ///< a hint or a read repair, whose values may be older than a tombstone that the sender has reaped
  };
  enum class Arrival : std::uint8_t {
    pending,   ///< this replica has not seen all of the values
    complete,  ///< a delete of any of them leaves a tombstone here
    skipped,   ///< a resync may have adopted one's dot, although the value was deleted before it came here
  };
  /// A partition, with the dots that this replica has seen before the event.
  struct Partition {
    PartitionId id;
    const causal::Seen& seen;
  };

  ChangeTracker(std::size_t change_bytes, std::size_t item_change_bytes)
      : changes_(change_bytes), item_changes_(item_change_bytes) {}

  /// The durable state.
  struct Saved {
    std::uint64_t reaped_ms{};
    std::map<PartitionId, Result<ReapedDots>> bounds{};  ///< an error for a damaged record
    bool is_missing{};                                   ///< only an older release has run here, and reaped nothing
    bool lacks_bounds{};                                 ///< an older release has reaped here
  };
  /// Call it at the start, and after a failed commit. `partitions` must be all that the shard has.
  void on_loaded(const Saved& saved, std::span<const Partition> partitions);
  /// Returns a partition whose bounds have risen, which the caller must save in the current transaction.
  std::optional<PartitionId> take_unsaved_partition();
  /// Returns whether that holds for reaped_ms().
  bool take_unsaved_time() { return std::exchange(saved_reaped_ms_, reaped_ms_) != reaped_ms_; }

  /// Lets the partition's bound with this index in `reaped_bounds` refer to the baseline. No value changes.
  void rebase(PartitionId partition, std::size_t bound, const causal::BaselinePtr& baseline) {
    (states_[partition].reaped.*reaped_bounds.at(bound)).rebase(baseline);
  }

  /// Sets the hashes of the buckets to which consumers are limited. These have bounds of their own.
  void set_consumed_buckets(std::vector<std::uint64_t> buckets) { consumed_buckets_ = std::move(buckets); }
  std::span<const std::uint64_t> consumed_buckets() const { return consumed_buckets_; }

  /// From now on, collects what take_written() returns.
  void report_writes() { reports_writes_ = true; }
  bool has_written() const { return !written_.empty(); }
  std::vector<Written> take_written() { return std::exchange(written_, {}); }

  // --- Events ---

  /// Returns whether on_row_written() is needed.
  bool has_readers() const { return reports_writes_ || !changes_.empty() || !item_changes_.empty(); }
  /// `partition.seen` already has the row's dots. `origin`: the site from which a link has brought the row, or zero.
  void on_row_written(Partition partition, const ring::Key& key, const causal::Object& row, ClusterId origin,
                      std::uint64_t now_ms);
  /// `written_ms`: when the newest of them was written, since 1970.
  void on_tombstones_reaped(PartitionId partition, const ReapedDots& tombstones, std::uint64_t written_ms);
  /// All consumers of the bucket have confirmed these dots, so its own bound need not be below them.
  void on_bucket_confirmed(PartitionId partition, std::uint64_t bucket, const causal::VersionVector& confirmed);
  /// Call it before a row with a tombstone is joined with `incoming`. Returns whether the result needs a tombstone with
  /// a new dot, because the bounds would also expire the feed's consumers, for whom nothing is reaped.
  [[nodiscard]] bool on_merging(PartitionId partition, const ring::Key& key, const causal::Object& stored,
                                const causal::Object& incoming, Source source);
  /// A value has gone without a tombstone. `seen` is about to gain `dot`, which stands for the delete.
  void on_value_lost(PartitionId partition, ring::KeyKind kind, causal::Dot dot);
  /// Call it before the page's rows are merged.
  void on_page_pulled(Partition partition, const ReapedDots& of_sender) { raise_resynced(partition, of_sender); }
  /// Call it before a pull's dots are adopted. Returns whether they may include deletes that no row has brought.
  /// `unix_ms` stands for the times of those.
  bool on_adopting_pull(Partition partition, const causal::Seen& pulled, bool is_linked, std::uint64_t unix_ms);
  /// Call it for each offer, also for one that is outdated.
  void on_offer_received(Partition partition, const causal::Offer& offer);
  /// `site` is this cluster.
  void on_adopting_offer(Partition partition, const causal::Offer& offer, ClusterId site);
  /// The partition has been dropped or recovered.
  void on_partition_reset(PartitionId partition) { drop_caches(partition); }

  // --- Questions ---

  /// Returns whether a reader at `since` may have missed a delete among `partition.seen` that no row shows.
  bool may_lack_deletes(Partition partition, Reader reader, const causal::Seen& since) const;
  /// Does the same for a reader of the feed that follows only this bucket.
  bool may_lack_deletes(Partition partition, BytesView bucket, const causal::Seen& since) const;
  /// Tells how far values that a reader has got from another replica have reached this one.
  Arrival arrival_of(Partition partition, const causal::Seen& values) const;
  /// Returns the dots that the other replicas' resync has not compared, as a refused offer or a pull shows. No
  /// tombstone comes for such a value, so this replica adds one when the value goes.
  const causal::Seen& uncompared(PartitionId partition) const { return state_of(partition).uncompared; }
  const ReapedDots& reaped(PartitionId partition) const { return state_of(partition).reaped; }
  /// As in WriteMemory.
  std::uint64_t reaped_ms() const { return reaped_ms_; }

  /// Begins or continues to record these rows for ChangeSearch.
  void follow(Partition partition, ChangeCache::Rows rows, std::uint64_t now_ms) {
    changes_.follow({partition.id, rows}, partition.seen, now_ms);
  }
  const ChangeCache& changes() const { return changes_; }
  /// These act as ItemChanges::find() and record().
  ItemChanges::Found find_items(Partition partition, const ring::ItemRange& range, const ItemChanges::Wanted& wanted,
                                std::size_t limit, std::uint64_t now_ms) {
    return item_changes_.find(range, wanted, limit, {partition.seen, state_of(partition.id).item_generation}, now_ms);
  }
  void record_walk(ItemChanges::Walk walk, const std::map<causal::Dot, Bytes>& writes) {
    item_changes_.record(std::move(walk), writes);
  }

 private:
  /// Of one partition. Only the bounds are durable; without the rest, readers start again more often.
  struct State {
    ReapedDots reaped{};
    std::uint64_t item_generation{};  ///< a collection's log in ItemChanges is valid for one of these
    causal::Seen uncompared{};
    causal::Seen before_resync{};  ///< dots within ReapedDots::resynced that certainly came in another way
  };

  const State& state_of(PartitionId partition) const;
  void raise(PartitionId partition, const ReapedDots& bounds);
  /// Like raise(), for bounds that may include ReapedDots::resynced.
  void raise_resynced(Partition partition, const ReapedDots& bounds);
  void drop_caches(PartitionId partition);
  void drop_change_cache(PartitionId partition);
  void note_written(Written written);

  ChangeCache changes_;
  ItemChanges item_changes_;
  std::map<PartitionId, State> states_;
  std::map<PartitionId, ReapedDots> unsaved_;  ///< the partitions whose bounds have risen, with their saved ones
  std::vector<std::uint64_t> consumed_buckets_;
  bool reports_writes_{};
  std::vector<Written> written_;
  std::uint64_t reaped_ms_{};
  std::optional<std::uint64_t> saved_reaped_ms_;  ///< unset if the record has to be written
};

}  // namespace starling::storage
