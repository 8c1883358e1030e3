#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "base/error.hpp"
#include "base/random.hpp"
#include "causal/baselines.hpp"
#include "causal/partition_state.hpp"
#include "storage/access.hpp"
#include "storage/changes/awaited_tombstones.hpp"
#include "storage/changes/change_tracker.hpp"
#include "storage/command_order.hpp"
#include "storage/commands.hpp"
#include "storage/digest_cache.hpp"
#include "storage/engine.hpp"
#include "storage/kept_trees.hpp"
#include "storage/partition_index.hpp"
#include "storage/pending_changes.hpp"
#include "storage/recent_changes.hpp"
#include "storage/replaced_writes.hpp"
#include "storage/seen_snapshot.hpp"
#include "storage/unreceived_writes.hpp"
#include "storage/unstripped_rows.hpp"
#include "storage/verification.hpp"

namespace starling::storage {

struct ShardOptions {
  std::size_t digests = 1U << 20;       ///< of so many keys it remembers the digest; 16 MiB
  std::size_t replaced = 1U << 17;      ///< so many replaced writes it knows again; 2 MiB
  std::uint64_t hints_max = 1'000'000;  ///< for all nodes together
  std::size_t tree_rows = 500;          ///< read in one step of building a Merkle tree
  /// Monotonic. Dates the replaced writes; while it stands still, the shard vouches for no time at all.
  std::function<Instant()> clock = [] { return Instant{}; };
  std::size_t change_bytes = ChangeCache::default_bytes;
  std::size_t item_change_bytes = ring::remembered_change_bytes;
  /// Completes an erasure with the files of the data directory that are not the engine's.
  std::function<void(const EraseFiles&, EraseFilesAnswer&)> erase_old_copies{};
};

/// Executes commands on one engine, and keeps the states of its partitions in memory.
///
/// - A batch is one transaction with one commit (group commit); the states it touched are saved
///   with it. No answer may leave before run() has returned, but for unsynced_puts().
/// - A command that fails for a reason of its own (malformed, too many siblings, a damaged row)
///   leaves no trace, and the others go on.
/// - `disk_full` fails the writes of the batch, undoes them, and answers its reads. What makes room is done all
///   the same, where the engine has a reserve for it (shard_full_disk.cpp).
/// - Any other engine failure poisons the shard: what the disk holds is unknown, so the writes of
///   that batch are in doubt and everything later is `storage_failed`, until a restart has read it anew.
/// - A command that comes with an Attempt is parked if it would wait for a read, or overtake what it must not.
/// - The new rows of all pages of a batch are written together, which takes half the time.
/// - The index of a partition, its Merkle tree, is in memory while the shard is open. It follows each change of a
///   row; a batch that failed drops all of them.
class Shard {
 public:
  /// After boot(): reads the partition states. The engine must outlive the shard.
  /// `trees`: those that boot() has found.
  static Result<Shard> open(Engine& engine, Random random, const ShardOptions& options = {}, KeptTrees trees = {});

  /// Takes what it needs out of the commands. One answer for each, in their order.
  std::vector<Result<Answer>> run(std::span<Command> commands);
  /// run() in two halves. The answers of the first one are final after the second one. Only reads come between them.
  std::vector<Result<Answer>> write(std::span<Command> commands, std::span<Attempt> attempts = {});
  void sync(std::span<Result<Answer>> answers);
  /// One command for which is_read() holds, without a transaction.
  Result<Answer> read(const Command& command, Attempt* attempt = nullptr);
  /// Has the parked commands. The caller removes each before it runs it again.
  CommandOrder& order() { return order_; }
  /// For a Get, GetDigest or Scan, from the beginning of write() to the end of sync(): whether read() would answer as
  /// it did before the batch. True at all other times.
  bool may_read(const Command& command) const;
  /// False while that is so for no key.
  bool may_read_any() const { return !pending_.hides_all(); }
  /// These are executed next: what they need of memory and disk is fetched for all at once.
  void expect(std::span<const Command> commands);

  /// Runs Engine::check_files() between batches. A failure poisons the shard.
  Result<> check_files();

  bool poisoned() const { return poison_.has_value(); }
  /// Those that are built, for mark_clean_stop(): what is committed after that they know nothing of.
  KeptTrees trees() const;
  /// Estimates the live keys, chunks included, without reading the disk. Lags while Merkle trees are being built.
  std::uint64_t count_keys() const;
  /// Returns the few collections with the most items or bytes, from counters.
  std::vector<CollectionSize> largest_collections() const;
  /// Counts the rows that wait to be reaped, in the same way.
  std::uint64_t count_tombstones() const;

 private:
  /// The outer failure is the engine's and ends the batch, the inner one is the command's own.
  template <class T>
  using Outcome = Result<Result<T>>;

  struct Slot {
    causal::PartitionState state;
    bool touched{};
    bool going{};                         ///< it is being dropped: whatever rows there are, they are none of it
    bool damaged{};                       ///< a row could not be read
    bool scrubs{};                        ///< its tree is built from the rows, not from their summaries
    std::uint64_t life{};                 ///< how often it was dropped or recovered, since the shard is open
    std::uint64_t gained_ms{};            ///< when it was last dropped, recovered or transferred here
    std::optional<PartitionIndex> index;  ///< none until a command needs it
    UnreceivedWrites unreceived{};
    UnstrippedRows unstripped{};
    RecentChanges recent{};
    causal::WaitingOffers offers{};
    AwaitedTombstones awaited{};
    causal::Dot last_drop{};  ///< the last that issue_for_drop() has issued in this process

    bool is_kept() const { return going || state != causal::PartitionState{}; }
  };
  struct Stored {
    causal::Object object;
    bool exists{};
    bool is_outline{};
  };
  /// Where a row is about to change, and what the one before it was to the index.
  struct Place {
    PartitionId partition;
    const ring::Key& key;
    bool exists{};
    std::optional<RowShare> share;  ///< none without an index
    bool asked_for{true};           ///< its digest is worth remembering
    bool can_wait{};                ///< its row may be written with others
  };
  struct Found {
    ring::Key key;
    causal::Object object;
  };

  Shard(Engine& engine, Random random, const ShardOptions& options)
      : engine_(&engine),
        random_(random),
        digests_(options.digests),
        changes_(options.change_bytes, options.item_change_bytes),
        replaced_(options.replaced, options.clock),
        hints_max_(options.hints_max),
        tree_rows_(options.tree_rows),
        erase_old_copies_(options.erase_old_copies) {}

  void expect_rows();
  void expect_write(const Access& write) const;
  /// Calls `execute` with its reads deferred, or parks the command.
  Outcome<Answer> run_or_park(const Command& command, Attempt* attempt, const auto& execute);
  void park(const Command& command, Attempt& attempt);
  /// Comes before a command's first effect: from here on it is not parked, and its reads wait for the disk.
  void stop_deferring() { engine_->defer_reads(awaited_ = nullptr); }
  /// The same, unless the command is parked until these rows have been read.
  Result<> prefetch(std::span<const Token> tokens);
  Result<> prefetch_each(const auto& items, const auto& key_of, std::vector<Token> tokens = {}) {
    for (const auto& item : items) tokens.push_back(std::invoke(key_of, item).token);
    return prefetch(tokens);
  }

  /// `base`: in place of the one that the partition has now.
  Outcome<Answer> execute(const Get& get, const causal::VersionVector* base = nullptr);
  Outcome<Answer> execute(const GetDigest& get);
  Outcome<Answer> execute(Put& put);
  Outcome<Answer> execute(Merge& merge);
  /// Returns the rows that drop_replaced() will read, if the engine can tell.
  std::vector<Token> find_suspects(std::span<const Inventory> inventories) const;
  Result<> drop_replaced(PartitionId partition, const Inventory& inventory);
  Outcome<Answer> execute(const Scan& scan);
  /// Runs a scan with ItemScan::changed_since.
  Outcome<Answer> find_changes(const Scan& scan, const causal::Seen& position, ScanAnswer answer);
  /// Runs a scan with Scan::collections.
  Outcome<Answer> find_collections(const Scan& scan);
  /// Returns ScanAnswer::summary.
  Bytes summarize(PartitionId partition);
  Outcome<Answer> execute(const KeepHint& hint);
  Outcome<Answer> execute(const KeepPayload& keep);
  Outcome<Answer> execute(const CountHints& count);
  Outcome<Answer> execute(const ListHints& list);
  Outcome<Answer> execute(const SettleHints& settle);
  Outcome<Answer> execute(const MoveHints& moves);
  Outcome<Answer> execute(const CheckActors& check);
  Outcome<Answer> execute(const ListActors& list);
  Outcome<Answer> execute(const DoubtActors& doubt);
  Outcome<Answer> execute(const SaveRecord& save);
  Outcome<Answer> execute(const Survey& survey);
  Outcome<Answer> execute(const BuildTree& build);
  Outcome<Answer> execute(const DropTree& drop);
  Outcome<Answer> execute(const StripRows& strip);
  Outcome<Answer> execute(const Rebase& rebase);
  Outcome<Answer> execute(const SumLeaves& sum);
  Outcome<Answer> execute(const ScanUnseen& scan);
  Outcome<Answer> execute(const ListDigests& list);
  Outcome<Answer> execute(MergePage& page);
  Outcome<Answer> execute(const Reap& reap);
  Outcome<Answer> execute(const FindExpired& find);
  Outcome<Answer> execute(const GetDigests& get);
  Outcome<Answer> execute(RemoveExpired& remove);
  Outcome<Answer> execute(const MarkVerified& mark);
  Outcome<Answer> execute(const Recover& recover);
  Outcome<Answer> execute(const RefuseReads& refuse);
  Outcome<Answer> execute(const ListPartitions& list);
  Outcome<Answer> execute(const Measure& measure);
  Outcome<Answer> execute(const MeasureBuckets& measure);
  Outcome<Answer> execute(const LookForRoom& look);
  Outcome<Answer> execute(const DropPartition& drop);
  Outcome<Answer> execute(const ReadChanges& read);
  Outcome<Answer> execute(const ListHeld& list);
  Outcome<Answer> execute(const FindChanged& find);
  Outcome<Answer> execute(const MergeLinked& linked);
  Outcome<Answer> execute(const DeleteAbsent& remove);
  Outcome<Answer> execute(const FindRemnants& find);
  Outcome<Answer> execute(const MarkFiles& mark);
  /// Returns what erase_files() has done.
  Outcome<Answer> execute(const EraseFiles& erase);
  /// Runs the command ahead of its batch, because it needs transactions of its own.
  void erase_files(const EraseFiles& erase);

  /// Retires the partition's actor if another site has seen more of it than it has issued. Returns whether it did.
  bool retire_actor_behind(PartitionId partition, const causal::Seen& seen_elsewhere);
  /// Joins as many of the rows as it can.
  Outcome<void> merge_linked_rows(const MergeLinked::Partition& page, std::vector<Bytes>& changed_items,
                                  Bytes& failed_key);
  MergeLinkedAnswer::Partition take_offer(const MergeLinked::Partition& page);
  void adopt_met_offers(PartitionId partition);
  /// Makes the readers of registers start again if this site has issued one of these dots, which no replica has.
  void note_lost_writes(PartitionId partition, const causal::Seen& unclaimed);
  /// The values that a merge in a linked cluster may remove although no write has replaced them. Links, watches and the
  /// feed find changes only by new dots.
  struct Removals {
    std::vector<causal::Dot> need_tombstone{};  ///< if these go, they are certainly deleted
    bool is_unexplained{};                      ///< a value goes, for a reason that this replica does not know
  };
  /// Makes the row cover the incoming values that its aliases delete, and returns what the join may remove.
  Removals prepare_linked_join(PartitionId partition, causal::Object& stored, const causal::Object& incoming);
  /// Makes what the join has removed visible to the readers. `dropped`: it has retired a retried write's attempt.
  /// Returns whether a value has certainly been deleted.
  bool report_removals(PartitionId partition, ring::KeyKind kind, const Removals& removals, bool dropped,
                       causal::Object& filled);
  causal::Dot issue_for_drop(PartitionId partition, const causal::VersionVector& context);
  /// Adds a tombstone to a row in which a merge has dropped or hidden a value, so that repair and links carry the row.
  void mark_drop(PartitionId partition, causal::Object& filled);
  /// Makes links resync, and watches and feed readers start again, because a value has gone without a tombstone.
  void note_unexplained_removal(PartitionId partition, ring::KeyKind kind);
  /// Sets `cluster_`, `site_` and `other_sites_` from an encoded ring.
  void learn_site(BytesView ring);
  /// Adopts the `seen` of a pull's last page.
  void adopt_pulled(const MergePage& page);
  void adopt(PartitionId partition, const causal::Seen& seen);
  /// Adds a dot that no row has to `seen`, as that of a reaped tombstone of this kind of key.
  void adopt_loss(PartitionId partition, ring::KeyKind kind, causal::Dot dot);

  /// In a transaction that has begun, up to its commit. One answer for each command, if all of it goes well.
  Result<> transact(std::span<Command> commands, std::vector<Result<Answer>>& answers,
                    std::span<Attempt> attempts = {});
  void undo(const Error& failure);
  std::vector<Result<Answer>> answer_failed(const Error& failure, std::span<Command> commands,
                                            std::span<Attempt> attempts);
  void retry_on_reserve(std::span<Command> commands, std::span<Result<Answer>> answers);
  bool begin_on_reserve();
  void poison(const Error& failure);
  Result<> load_states();
  Result<> count_hints();
  Result<> save_touched_states();
  bool may_look_for_new_rows(const Command& command) const;
  Result<> write_new_rows();

  Slot& slot(PartitionId partition) {
    return partition.value < slots_.size() ? slots_[partition.value] : add_slot(partition);
  }
  Slot& add_slot(PartitionId partition);
  ChangeTracker::Partition tracked(PartitionId partition) { return {partition, slot(partition).state.seen()}; }
  void touch(PartitionId partition);
  /// Leaves out the values of a large row if that outline `suffices`.
  Outcome<Stored> load(PartitionId partition, const ring::Key& key,
                       const std::function<bool(const causal::Object& outline)>& suffices = {});
  WriteMemory memory_of(PartitionId partition, const ring::Key& key, std::uint64_t write_id,
                        const causal::Object& stored);
  /// Returns whether an earlier attempt of the put has taken effect, so that this one must not be written.
  bool is_late_attempt(const Put& put, const causal::Object& stored);
  void keep_digest(Token token, const causal::Object& object);
  /// Returns the state after a put, without storing it. `base` is the decoded Put::base.
  causal::PutOutcome apply(Put& put, causal::Object&& stored, causal::Object&& base);
  enum class Incoming : std::uint8_t { one, hinted, authoritative, of_many, of_many_new };
  Outcome<MergeAnswer> merge(PartitionId partition, const ring::Key& key, causal::Object&& object, Incoming incoming);
  Result<std::optional<MergeAnswer>> guard_row(const Place& place, const causal::Object& stored,
                                               const causal::Object& object, Incoming incoming);
  Result<std::vector<bool>> may_be_there(const std::vector<ScannedRow>& rows);
  bool is_going(PartitionId partition) const;
  Result<> may_be_used(PartitionId partition) const;
  Result<> may_be_read(PartitionId partition) const;
  Place place_of(PartitionId partition, const ring::Key& key, const causal::Object& object, bool exists);
  Result<> keep(const Place& place, const causal::Object& stripped);
  Result<> strip_and_keep(const Place& place, causal::Object& filled);
  Result<std::vector<Found>> find_spent(const PartitionIndex& index, const std::vector<causal::Seen>& witnesses,
                                        const AwaitedTombstones& awaited, ring::Key& position);
  bool admits_hint() const { return hints_total_ < hints_max_ && engine_->index_usage().admits_put(); }
  Result<KeptHint> keep_hint(const Engine::Hint& hint);
  Result<> add_hint(const Engine::Hint& hint);
  Outcome<Answer> add_payload(const Engine::Hint& hint, causal::Object payload);
  Result<> erase_hint(const Engine::Hint& hint);
  Outcome<Answer> move_hint(NodeId from, const MoveHints::Move& move);
  /// What a hint would deliver, or nothing for a damaged row.
  Outcome<HintedObject> hinted(const Engine::Hint& hint, BytesView payload);
  Result<> load_payload_dots();
  /// Returns the state in a hint's payload. Returns nothing if it has none, or a damaged one, which it counts.
  std::optional<causal::Object> decode_payload(const ring::Key& key, BytesView payload);
  Result<> load_reaped();
  Result<> save_reaped();

  Engine* engine_;
  Random random_;
  std::vector<Slot> slots_;  ///< by partition
  std::vector<PartitionId> touched_;
  causal::Baselines baselines_;
  SeenSnapshots snapshots_;
  /// Of the pages of the batch under way, in the order of their keys, which live in its commands.
  std::map<PartitionId, std::vector<Engine::NewRow>> new_rows_;
  std::set<PartitionId> unread_;  ///< their reads are refused: see RefuseReads
  PendingChanges pending_;
  CommandOrder order_;
  AwaitedReads* awaited_{};  ///< of the running command, as long as it can be parked
  DigestCache digests_;
  ChangeTracker changes_;
  std::vector<ClusterId> other_sites_;
  ClusterId cluster_;  ///< of the saved ring; its actors name it
  ClusterId site_;     ///< this cluster, if the saved ring links it with another
  ClusterId origin_;   ///< of the rows that a link is merging
  ReplacedWrites replaced_;
  Verification verification_;
  std::uint64_t hints_max_;
  bool is_on_reserve_{};
  bool has_had_readers_{};  ///< as in CheckActorsAnswer
  std::size_t tree_rows_;
  decltype(ShardOptions::erase_old_copies) erase_old_copies_;
  EraseFilesAnswer erased_;
  std::map<NodeId, std::uint64_t> hints_;  ///< how many for whom; those that have none are not here
  std::uint64_t hints_total_{};
  /// What payloads cover, those too that have gone since the start: a node that has forgotten that it issued these
  /// dots must not issue them again.
  std::map<PartitionId, causal::VersionVector> payload_dots_;
  std::set<std::uint64_t> damaged_payloads_;  ///< their hashes, because each is met several times
  std::optional<Error> poison_;
  bool is_unsynced_{};                    ///< a batch is written, and waits for sync()
  Bytes row_;                             ///< kept for its memory
  std::vector<Engine::StateRow> saving_;  ///< likewise
  std::vector<Token> expected_;           ///< likewise
};

}  // namespace starling::storage
