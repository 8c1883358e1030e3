#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/boxed.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "causal/object.hpp"
#include "format/backup_formats.hpp"
#include "format/item_page.hpp"
#include "format/key.hpp"
#include "storage/actor_claim.hpp"
#include "storage/bucket_size.hpp"
#include "storage/erasure_commands.hpp"
#include "storage/changes/written.hpp"
#include "storage/feed_commands.hpp"
#include "storage/healing_commands.hpp"
#include "storage/item_scan.hpp"
#include "storage/write_memory.hpp"

/// What the core asks of storage and what comes back: plain values. The core sends a command as
/// an effect and gets the answer as an event; who executes it, and on which thread, it does not know.
namespace starling::storage {

/// Reads one key. Counts as a read: commits nothing.
struct Get {
  PartitionId partition;
  ring::Key key;
  std::uint64_t write_id{};  ///< a single-use request id to look up, or 0
  bool outline{};            ///< a large row may come without its values, as with Scan::names_only
};
struct GetAnswer {
  causal::Object object;  ///< filled; no siblings (but base(seen) as its context) where there is no row
  bool verified{};        ///< see verification.hpp
  WriteMemory write{};
  bool is_outline{};
};

/// Reads what lives of a key as one number (causal::digest). Counts as a read.
struct GetDigest {
  PartitionId partition;
  ring::Key key;
  std::uint64_t write_id{};  ///< as in Get
};
struct DigestAnswer {
  std::uint64_t digest{};
  WriteMemory write{};
};

/// Coordinates a write: issues a dot, replaces what `context` covers. Durable when answered.
struct Put {
  PartitionId partition;
  ring::Key key;
  causal::VersionVector context;
  causal::Sibling sibling;       ///< its dot is issued by storage
  std::uint32_t siblings_max{};  ///< `too_many_siblings` if the result would have more (and more than now); 0: no bound
  std::vector<NodeId> hinted;    ///< replicas that cannot be reached: a hint for each, in the same commit
  std::uint64_t now{};           ///< values that have expired by then do not count as siblings
  Bytes base{};                  ///< a filled, encoded state that is joined into the row first; empty: none
  bool may_use_reserve{};        ///< runs on a full disk, like a delete
  bool recorded{};               ///< leaves a retry record (causal/retry_record.hpp), if its request id is single-use
  bool repeat{};                 ///< an earlier attempt took effect: only `base` and the record are written
  bool names_replaced{};         ///< adds the writes that it removes from the row to Sibling::replaces
};
/// What became of a hint that was to be kept.
struct KeptHint {
  NodeId target;
  PartitionId partition;
  bool kept{};  ///< false: there are too many already, so anti-entropy has to find what differs
};
struct PutAnswer {
  causal::Dot dot;                ///< zero if an earlier attempt took effect and this one is not written
  std::uint32_t siblings{};       ///< live ones, after the put
  causal::VersionVector context;  ///< of the result, filled
  Slice object;                   ///< the result, filled and encoded: what the other replicas merge
  std::vector<KeptHint> hints;    ///< one for each of `hinted`
  bool dropped{};                 ///< it repeats a replaced write, so `object` lacks `dot`
  causal::Dot record{};           ///< of the retry record, if one was added
  std::uint32_t expired{};        ///< further values, whose deadlines have passed here
  bool complete{};                ///< this replica has lost no writes of the partition
  Bytes item{};                   ///< the key, if it is an item: its watches are to wake
};
/// May come before the answer to a put, with the same ticket: the put is written, and its sync is under way.
struct UnsyncedPut {
  Slice object;  ///< as in the answer
};

/// Joins another replica's state into ours. Durable when answered. `malformed` for bytes that are no object.
struct Merge {
  PartitionId partition;
  ring::Key key;
  Slice object;  ///< filled and encoded
  bool looks_for_strays{};
  /// Where the join is empty, this state stands: the sender has dropped a duplicate write, or returns a lost row.
  bool authoritative{};
  bool may_use_reserve{};  ///< as in Put
  std::uint32_t flags{};   ///< added to the object's sibling, if it has just one
};
struct MergeAnswer {
  bool changed{};
  /// The joined state, where the other replicas should get it (storage/replaced_writes.hpp): a stray was looked for and
  /// may be there, or one was dropped. No dot tells them of a drop.
  std::optional<Merge> to_show{};
  bool row_lost{};            ///< the sender has lost the row (causal/lost_row.hpp); `to_show` is ours, unchanged
  bool row_restored{};        ///< we had lost it
  bool sole{};                ///< the object had one sibling, which is now the only one of the row
  bool confirms_deadlines{};  ///< this replica is complete, and has no touch that the sender lacks
  Bytes item{};               ///< as in PutAnswer
};

/// Runs many GetDigest. Counts as a read.
struct GetDigests {
  std::vector<GetDigest> keys;
};
struct DigestsAnswer {
  std::vector<std::uint64_t> digests;  ///< 0 also for a key that cannot be read
};

/// Runs either puts or merges that replace expired values, also on a full disk. Durable when answered.
struct RemoveExpired {
  std::vector<Put> puts;  ///< with `may_use_reserve`
  std::vector<Merge> merges;
};
struct RemoveExpiredAnswer {
  std::vector<Result<PutAnswer>> puts;
  std::vector<Result<MergeAnswer>> merges;

  bool succeeded(std::size_t index) const { return puts.empty() ? merges[index].has_value() : puts[index].has_value(); }
};

/// Reads rows of one partition in (token, key) order, tombstone-only ones included (a reader that
/// joins several replicas needs them), `after` excluded, until a bound is reached: one of these, or
/// storage's own on rows looked at, so a page without rows need not be the last.
struct Scan {
  PartitionId partition;
  Token first, last;          ///< the partition's range
  ring::Key after;            ///< empty bytes: from `first`
  Bytes prefix;               ///< of ring::Key::bytes (bucket, 0, key prefix); rows that do not match are passed over
  std::uint32_t rows_max{};   ///< matching rows returned
  std::uint32_t bytes_max{};  ///< of returned objects; the first row always fits
  /// Returns every value empty, also the one inside an atomic register. Touch records and all metadata are kept, so the
  /// rows can be joined and their visibility decided. They must never be stored.
  bool names_only{};
  format::ScanRanges ranges{};  ///< if there are any, other rows are not read, and chunks only as with `names_only`
  bool summary{};               ///< returns ScanAnswer::summary instead of rows
  bool clients_only{};          ///< skips the reserved bucket
  /// The digests of rows that the reader has from another replica (known_rows.hpp). Matching rows are confirmed instead
  /// of returned, and do not count towards the bounds.
  std::vector<std::uint64_t> known{};
  Boxed<ItemScan> items{};  ///< if set, replaces the tokens, `after`, `prefix` and `ranges`
  /// Returns one key of each collection under `prefix` that follows the collection of `after`, in the order of their
  /// bytes and of all partitions. The objects are empty, and a collection may have only tombstones.
  bool collections{};
};
struct ScannedRow {
  ring::Key key;
  causal::Object object;  ///< filled
};
struct ScanAnswer {
  std::vector<ScannedRow> rows;
  /// How far this answer speaks for the partition: everything up to and including this key was
  /// looked at. Empty bytes: to its end.
  ring::Key complete_to;
  causal::Object absent{};  ///< the state of each key that has no row, as in GetAnswer
  bool verified{};          ///< as in GetAnswer
  Bytes summary{};          ///< an encoded format::PartitionSummary; empty while the Merkle tree is incomplete
  /// Ascending positions in Scan::known: this replica has those rows with the same siblings.
  std::vector<std::uint32_t> confirmed{};
  causal::Seen seen{};     ///< of the partition, abbreviated, if ItemScan::reports_seen()
  bool lacks_deletes{};    ///< items may have been deleted since ItemScan::changed_since that it cannot name
  causal::Dot issued{};    ///< with a summary: the last dot of the replica's present actor, if it has one
  bool holds_unsettled{};  ///< it has received all of WatchPass::unsettled, or the writes that have replaced them
  Boxed<format::ItemPage> packed{};  ///< in place of `rows`, see ItemScan::packs; their context is that of `absent`
};

/// Returns the sizes of the clients' buckets from counters, without reading rows. Counts as a read.
struct MeasureBuckets {
  /// Token ranges (first, last) to leave out, such as partitions that await cleanup. Their share is estimated.
  std::vector<std::pair<Token, Token>> excluded{};
};
struct MeasureBucketsAnswer {
  std::vector<BucketSize> buckets;  ///< ordered by (bucket, atomic); none without keys
};

/// What another replica holds in a range of keys. A value that it has seen and does not hold has been replaced, even if
/// the tombstone is reaped and no row says so.
struct Inventory {
  ring::Key after, last;  ///< with empty bytes: before, and behind, all keys of that token
  causal::Seen seen, held;
  /// Proposals from before this epoch go too, except those of `old_keys`: the other keys were swept or rewritten.
  Epoch stale_before{};
  std::vector<Token> old_keys{};
};

/// Joins many rows of one partition with what is stored, as Merge does with one. Damaged rows are passed over; then
/// the answer is the first such error, the others are joined all the same, and `seen` is not. Durable when answered.
/// Far cheaper than a Merge for each where none of them is there yet.
struct MergePage {
  PartitionId partition;
  std::vector<ScannedRow> rows;
  /// With the last page: all rows that it speaks of are in this page or in those before it, which are durable.
  std::optional<causal::Seen> seen{};
  bool transferred{};  ///< the partition is new here, so nothing is known of the writes that these rows replaced
  std::vector<Inventory> inventories{};  ///< of the page's range: the values that they show as replaced go
  Boxed<ReapedDots> reaped{};            ///< the sender's
  /// A link leaves no hints, so such pulls are routine: the partition stays verified unless it lacks a reaped delete.
  bool follows_link{};
  std::uint64_t now_ms{};  ///< since 1970; stands for the times of the tombstones that only the sender has reaped
};

/// Keeps a hint: we owe `target` the present state of this key. Durable when answered.
struct KeepHint {
  NodeId target;
  PartitionId partition;
  ring::Key key;
};
struct HintsAnswer {
  std::vector<KeptHint> hints;
};

/// Keeps a state for `target` as a stand-in: a hint that has its payload with it, because it is of a
/// partition that is not ours. It is joined with what is kept for that node and key already, and
/// never becomes a row. Durable when answered. `overloaded` where there are too many hints,
/// `malformed` for bytes that are no object.
struct KeepPayload {
  NodeId target;
  PartitionId partition;
  ring::Key key;
  Bytes object;  ///< filled and encoded
};

/// How many hints there are for whom.
struct CountHints {};
struct CountHintsAnswer {
  std::vector<std::pair<NodeId, std::uint64_t>> counts;  ///< ordered by target, none of them 0
  std::uint64_t damaged_payloads{};                      ///< found since the start; their hints go on without them
};

/// What a node is owed, in (token, key) order after `after`, with the states as they are now; where a
/// payload is kept, joined with it.
struct ListHints {
  NodeId target;
  ring::Key after;  ///< empty bytes, token 0: from the start
  std::uint32_t hints_max{};
  std::uint32_t bytes_max{};  ///< of objects; the first one always fits
};
struct HintedObject {
  PartitionId partition;
  ring::Key key;
  Bytes object;  ///< filled and encoded, as Merge takes it
  std::uint64_t fingerprint{};
  bool has_payload{};
};
struct ListHintsAnswer {
  std::vector<HintedObject> hints;
  ring::Key complete_to;  ///< all up to this key are here, but those whose rows are damaged; empty bytes: to the end
};

/// These have been delivered: their hints go, payloads too, but not those of keys that were written
/// again meanwhile (their fingerprint is another one). Durable when answered.
struct SettleHints {
  struct Delivered {
    PartitionId partition;
    ring::Key key;
    std::uint64_t fingerprint{};
  };
  NodeId target;
  std::vector<Delivered> delivered;
};

/// The ring has changed, and these hints of one node concern others now: each goes, with its payload, to
/// `to`, whatever the bound on hints says. Durable when answered.
struct MoveHints {
  struct Move {
    PartitionId partition;
    ring::Key key;
    std::vector<NodeId> to;
    bool to_ourselves{};  ///< we have become a replica of it: a payload becomes ours too
  };
  NodeId from;
  std::vector<Move> moves;
};

/// Which of these actors have we seen further than their owner says it has issued? In a payload that is
/// kept for another node, too.
struct CheckActors {
  std::vector<ActorClaim> claims;
};
struct CheckActorsAnswer {
  std::vector<PartitionId> ahead;
  bool has_had_readers{};  ///< a watch or the feed has searched this shard since it was opened
};

/// Our own actors, one claim for each partition that has one.
struct ListActors {};
struct ListActorsAnswer {
  std::vector<ActorClaim> claims;
};

/// The next put to each of these partitions mints a new actor. Durable when answered.
struct DoubtActors {
  std::vector<PartitionId> partitions;
};

/// Saves a small named record (the ring, known peers, a pending founding). Durable when answered.
struct SaveRecord {
  std::string name;
  Bytes bytes;  ///< empty: removes it
};

/// `disk_full` while the disk has no room for what makes the data grow. Counts as a read.
struct LookForRoom {};

/// The message of the `disk_full` error that refuses a new key for lack of memory. Other writes still succeed.
inline constexpr const char* index_full_message =
    "the node has no memory for new keys: delete keys, add nodes, or restart it with more memory";

struct Done {
  std::vector<Bytes> items{};  ///< that a MergePage has changed, as in PutAnswer
};

/// No alias: what copies, moves and destroys any kind is compiled in commands.cpp alone: a third less to build.
struct Command
    : std::variant<Get, GetDigest, Put, Merge, Scan, KeepHint, KeepPayload, CountHints, ListHints, SettleHints,
                   MoveHints, CheckActors, ListActors, DoubtActors, SaveRecord, Survey, BuildTree, DropTree, SumLeaves,
                   ScanUnseen, ListDigests, MergePage, Reap, Recover, RefuseReads, ListPartitions, Measure,
                   DropPartition, LookForRoom, MarkVerified, FindExpired, MeasureBuckets, GetDigests, RemoveExpired,
                   ReadChanges, ListHeld, FindChanged, MergeLinked, DeleteAbsent, StripRows, Rebase, FindRemnants,
                   MarkFiles, EraseFiles> {
  using variant::variant;
  Command();
  Command(const Command&);
  Command(Command&&) noexcept;
  Command& operator=(const Command&);
  Command& operator=(Command&&) noexcept;
  ~Command();
};
/// No alias: what copies, moves and destroys any kind is compiled in commands.cpp alone: a third less to build.
struct Answer
    : std::variant<Done, GetAnswer, DigestAnswer, PutAnswer, MergeAnswer, ScanAnswer, HintsAnswer, CountHintsAnswer,
                   ListHintsAnswer, CheckActorsAnswer, ListActorsAnswer, SurveyAnswer, BuildTreeAnswer, SumLeavesAnswer,
                   ScanUnseenAnswer, ListDigestsAnswer, ReapAnswer, RecoverAnswer, ListPartitionsAnswer, MeasureAnswer,
                   DropPartitionAnswer, UnsyncedPut, FindExpiredAnswer, MeasureBucketsAnswer, DigestsAnswer,
                   RemoveExpiredAnswer, ReadChangesAnswer, ListHeldAnswer, FindChangedAnswer, MergeLinkedAnswer,
                   DeleteAbsentAnswer, StripRowsAnswer, RebaseAnswer, FindRemnantsAnswer, MarkFilesAnswer,
                   EraseFilesAnswer> {
  using variant::variant;
  Answer();
  Answer(const Answer&);
  Answer(Answer&&) noexcept;
  Answer& operator=(const Answer&);
  Answer& operator=(Answer&&) noexcept;
  ~Answer();

  /// Where this command has written, or an earlier one that failed. Set only after the first FindChanged.
  Boxed<std::vector<Written>> written{};
};

}  // namespace starling::storage
