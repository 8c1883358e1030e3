#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "format/key.hpp"
#include "storage/disk_reads.hpp"
#include "storage/erasure_commands.hpp"
#include "storage/merkle_tree.hpp"
#include "storage/row.hpp"
#include "storage/row_summary.hpp"

namespace starling::storage {

using KindPredicate = bool (*)(ring::KeyKind kind);

class BucketIndex;

/// Whether an acknowledged write survives the loss of power ("full"), or only the loss of the
/// process ("normal": after an unclean stop all our actors are in doubt).
enum class Durability : std::uint8_t { full, normal };

/// A node cannot tell whether its last write before a crash was torn, and so never acknowledged, or was damaged later.
/// For a vote on an atomic key that matters, so the engines look for traces of one.
struct LastWrite {
  bool restored{};                      ///< it was unreadable, and its second copy has replaced it
  std::vector<TokenRange> uncertain{};  ///< it is lost, and may have held votes on these keys
};

struct EngineStats {
  std::uint64_t file_bytes{};
  std::uint64_t stored_bytes{};  ///< that what is kept takes, about
  std::uint64_t wal_bytes{};
  std::uint64_t commits{};
  std::uint64_t checkpoints{};
};

/// The size of an engine's in-memory index. All zeros if it has none.
struct IndexUsage {
  std::uint64_t rows{};
  std::uint64_t entries{};   ///< rows, hints, states and records, and the bucket index in the same unit
  std::uint64_t capacity{};  ///< entries at which clients' new keys are refused; 0: unlimited

  bool admits_put() const { return capacity == 0 || entries < capacity; }
  /// Allows an eighth more for writes that are already issued. A replica that misses one keeps tombstones from being
  /// reaped, and then deletes free no memory.
  bool admits_replication() const { return capacity == 0 || entries < capacity + capacity / 8; }
};

/// Tells a scan which rows its caller needs.
struct RowFilter {
  BytesView prefix{};  ///< of their keys
  bool names_only{};   ///< their outlines suffice (outline.hpp)
  /// Asked just before a large row is read: whether the caller can still take it. Unset: always.
  std::function<bool(std::size_t row_bytes)> fits{};
  RowPredicate needs{};         ///< other rows may be left out. Unset: all are needed
  std::size_t rows_expected{};  ///< about so many are read; 0: unknown
  KindPredicate skips{};        ///< keys of these kinds count as lacking the prefix
  /// Asked before an item of another key space is left out, because millions may be adjacent. Unset: always.
  std::function<bool(Token token)> may_skip_item{};

  bool matches(BytesView key) const { return key.starts_with(prefix) && !(skips && skips(ring::classify(key))); }
  /// Returns whether any key of the key space can match.
  bool matches_space(BytesView space) const { return matches(space) || prefix.starts_with(space); }
  bool wants(BytesView key, std::size_t row_bytes) const {
    return matches(key) && (!fits || fits(row_bytes));
  }
};

/// Returns the range with whole keys as its bounds, in place of sort keys.
inline ring::ItemRange key_bounds(const ring::ItemRange& range) {
  const auto& [collection, start, end, reverse] = range;
  ring::ItemRange keys{{}, collection + start, end.empty() ? Bytes() : collection + end, reverse};
  if (end.empty()) keys.keep_prefix(collection);
  return keys;
}

/// Ordered rows, partition states and small named records, with transactions: all that a shard
/// needs of a disk. An engine keeps bytes, and looks into rows only through outline.hpp.
///
/// Synchronous and used by one thread. Changes happen between begin() and commit(), are seen by
/// the reads that follow them, and are durable when commit() has returned well. Reads need no
/// transaction. Rows are in the order of (token, key), tokens unsigned.
///
/// Errors: `disk_full` leaves the engine usable once the transaction is rolled back; after
/// `storage_failed` nothing can be said about the last transaction, and the caller must stop.
///
/// An engine may hold a reserve on its disk. Once that is full begin() is refused until there is room again, and what
/// makes room is done on the reserve.
class Engine {
 public:
  virtual ~Engine() = default;

  virtual Result<> begin() = 0;
  /// Of a transaction that makes room, or needs next to none and cannot wait: on a full disk too. `disk_full` where
  /// there is no reserve.
  virtual Result<> begin_on_reserve() = 0;
  /// Returns whether what is left of the reserve is needed for compaction, for records and for a start.
  virtual bool is_reserve_low() { return false; }
  virtual Result<> commit() = 0;
  /// commit() in two halves. After the first one the transaction has its room, and a crash may still lose it. Only
  /// reads come between the two. An engine that cannot part them does all in the first one.
  virtual Result<> commit_unsynced() { return commit(); }
  virtual Result<> sync() { return {}; }
  /// Back to the last commit. Harmless without a transaction.
  virtual void rollback() = 0;

  /// Calls `wait`, which only calls the file system: another thread may read meanwhile.
  using WaitForDisk = std::function<Result<>(const std::function<Result<>()>& wait)>;
  /// From now on the engine waits in this way, if it can be read meanwhile. An empty function ends that.
  virtual void wait_by(const WaitForDisk&) {}

  using StartReads = std::function<void(std::shared_ptr<DiskReads> reads)>;
  /// Gives the engine threads to read with, if it can use them. An empty function takes them away.
  virtual void read_by(const StartReads&) {}
  /// While `awaited` is set and the engine has such threads, a call that would wait for a read starts it instead, adds
  /// it to `awaited`, and fails with deferred().
  virtual void defer_reads(AwaitedReads* /*awaited*/) {}
  /// Defers the reads of all these rows together. Succeeds if none has to be waited for.
  virtual Result<> prefetch(std::span<const Token>) { return {}; }

  /// Rows of these tokens are read next. Memory and disks find many at once in little more time than one.
  virtual void expect(std::span<const Token>) {}
  /// False when there is no such row; `row` is then empty.
  virtual Result<bool> get(const ring::Key& key, Bytes& row) = 0;
  /// Returns the row as a view into `buffer` or into the engine's cache. It is valid until the next call.
  virtual Result<std::optional<BytesView>> view(const ring::Key& key, Bytes& buffer) {
    const auto found = get(key, buffer);
    if (!found) return std::unexpected(found.error());
    return *found ? std::optional<BytesView>(buffer) : std::nullopt;
  }
  using OutlineTest = std::function<bool(BytesView outline)>;
  /// Acts as view(), but may return a large row's outline (outline.hpp) if that `suffices`.
  virtual Result<std::optional<BytesView>> view_or_outline(const ring::Key& key, Bytes& buffer,
                                                           const OutlineTest& /*suffices*/) {
    return view(key, buffer);
  }
  /// The caller has read before it writes, and says what it found: an engine need not look again.
  virtual Result<> insert(const ring::Key& key, BytesView row) = 0;  ///< there is none yet
  virtual Result<> update(const ring::Key& key, BytesView row) = 0;  ///< there is one
  /// Acts as update() if the row `exists`, else as insert(). An engine can encode the row right where it stores it.
  virtual Result<> write_row(const ring::Key& key, const causal::Object& stripped, bool exists) {
    const Bytes row = encode_row(key.token, stripped);
    return exists ? update(key, row) : insert(key, row);
  }
  struct NewRow {
    const ring::Key* key{};
    Bytes row;
  };
  /// Inserts many: in the order of their keys, at half of what it takes one by one.
  virtual Result<> insert_all(std::span<const NewRow> rows) = 0;
  virtual Result<> erase(const ring::Key& key) = 0;
  /// Every row from token `first` up to and including `last`, at a third of what it takes one by one.
  virtual Result<> erase_range(Token first, Token last) = 0;

  enum class Visit : std::uint8_t { go_on, stop };
  using RowVisitor = std::function<Visit(Token token, BytesView key, BytesView row)>;
  /// Every row from the first one after `after` up to and including token `last`, until the
  /// visitor says stop. Empty bytes in `after` stand before every row of its token. The visitor
  /// must not call the engine.
  virtual Result<> scan(const ring::Key& after, Token last, const RowVisitor& visit) = 0;
  /// The same, but a row that the filter does not want may come without its bytes, or not at all if it is outside the
  /// prefix's key space.
  virtual Result<> scan_beginning(const RowFilter& filter, const ring::Key& after, Token last,
                                  const RowVisitor& visit) = 0;
  /// Visits the rows of a range of items in its direction, those with only tombstones too, until the visitor says stop.
  /// Takes time for the visited rows alone. A row that the filter does not need, or that does not fit, may come without
  /// its bytes. The filter's `prefix` and `skips` are unused.
  virtual Result<> scan_items(const ring::ItemRange& range, const RowFilter& filter, const RowVisitor& visit) = 0;
  /// Returns whether scan_summaries() works, which reads nothing from the disk.
  virtual bool has_summaries() const { return false; }
  using SummaryVisitor = std::function<Visit(Token token, BytesView key_space, const RowSummary& summary)>;
  /// Visits the rows from token `first` to `last` in order. `key_space` is ring::key_space_of() of the row's key.
  virtual void scan_summaries(Token /*first*/, Token /*last*/, const SummaryVisitor&) const {}
  /// Returns the index of the key spaces. Its totals may lack the open transaction.
  virtual Result<const BucketIndex*> buckets() const = 0;

  using StateRow = std::pair<PartitionId, Bytes>;
  struct States {
    std::vector<StateRow> rows;  ///< ordered by partition
    bool complete = true;        ///< false: damage was met, and any of them may be older than what was saved last
  };
  virtual Result<States> load_states() = 0;
  /// For a salvage: reads a second copy of the states, if the engine has one.
  virtual Result<States> load_spare_states() { return load_states(); }
  /// All states that a transaction has changed, in one call.
  virtual Result<> save_states(std::span<const StateRow> states) = 0;

  /// That this replica owes `target` the present state of a key.
  struct Hint {
    NodeId target;
    ring::Key key;
    PartitionId partition;
    friend auto operator<=>(const Hint&, const Hint&) = default;
  };
  virtual Result<bool> save_hint(const Hint& hint) = 0;  ///< false: it was there already, and stays as it is
  /// The same with what is to be delivered, which takes the place of what was there.
  virtual Result<> save_payload(const Hint& hint, BytesView payload) = 0;
  /// False when there is no such hint; `payload` is empty then, and for a hint that has none.
  virtual Result<bool> get_payload(const Hint& hint, Bytes& payload) = 0;
  virtual Result<bool> erase_hint(const Hint& hint) = 0;  ///< false: there was none
  using HintVisitor = std::function<Visit(const Hint& hint, BytesView payload)>;
  /// The hints for one node, from the first key after `after`. The visitor must not call the engine.
  virtual Result<> scan_hints(NodeId target, const ring::Key& after, const HintVisitor& visit) = 0;
  using HintCount = std::pair<NodeId, std::uint64_t>;
  /// Ordered by target; slow where there are many.
  virtual Result<std::vector<HintCount>> count_hints() = 0;

  using Record = std::pair<std::string, Bytes>;
  virtual Result<std::vector<Record>> load_records() = 0;
  /// For a salvage: omits the record of a clean stop and unreadable baselines, if that lets the others be read.
  virtual Result<std::vector<Record>> load_essential_records() { return load_records(); }
  /// Empty bytes remove it.
  virtual Result<> save_record(const std::string& name, BytesView bytes) = 0;

  /// Without a transaction: `disk_full` if the disk was full and has no room yet, else begin() goes well again.
  virtual Result<> look_for_room() = 0;

  enum class Pace : std::uint8_t { busy, idle };
  /// Housekeeping between batches: cheap when there is nothing to do. `idle`: nobody waits.
  virtual Result<> maintain(Pace pace) = 0;
  /// The last maintain() has left work for the next one, since each takes a short step.
  virtual bool has_chores() const { return false; }
  /// Returns a number above 0 that stands for the present end of the files. It may fall after a salvage.
  virtual std::uint64_t file_position() const { return 1; }
  /// Runs EraseFiles, without a transaction. After `disk_full` it may be called again.
  virtual Result<EraseFilesAnswer> erase_files(const EraseFiles&) { return EraseFilesAnswer{true, file_position()}; }
  /// Returns what the engine has found of the last write before a crash.
  virtual LastWrite last_write() const { return {}; }
  /// Reads everything and looks for damage. A crash is no reason to: it takes as long as there is data.
  virtual Result<> check() = 0;
  /// Fails if another process has deleted, moved or replaced files that the next start needs. Takes little time: where
  /// there are many files, each call checks the next few.
  virtual Result<> check_files() { return {}; }
  virtual EngineStats stats() const = 0;
  virtual IndexUsage index_usage() const { return {}; }
  /// Changes IndexUsage::capacity, if the engine has an index.
  virtual void set_index_capacity(std::uint64_t /*entries*/) {}
};

}  // namespace starling::storage
