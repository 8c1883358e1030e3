#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "causal/object.hpp"
#include "format/key.hpp"
#include "ring/change_memory.hpp"

namespace starling::storage {

/// Remembers the latest writes to the collections that are being watched, so that a watch finds them without a walk
/// over its range. It is a cache in memory: a forgotten write costs that walk, whose result then serves other watches.
class ItemChanges {
 public:
  explicit ItemChanges(std::size_t bytes_max = ring::remembered_change_bytes) : bytes_max_(bytes_max) {}

  /// The state of a collection's partition on this replica.
  struct Partition {
    const causal::Seen& seen;
    std::uint64_t life{};  ///< changes whenever `seen` shrinks, or gains a delete that no row has brought
  };
  /// The writes that a watch asks for.
  struct Wanted {
    causal::Seen since;
    causal::Seen until{};  ///< empty: no bound

    bool contains(causal::Dot dot) const { return !since.contains(dot) && (until.empty() || until.contains(dot)); }
  };
  /// A walk over the rows of a range, which reports all dots outside `floor`.
  struct Walk {
    ring::ItemRange range;
    causal::Seen floor;
  };
  struct Found {
    std::set<Bytes> names;     ///< the first sort keys with remembered writes
    std::optional<Walk> walk;  ///< the end of the range, if it may have others
    bool has_all_deletes{};    ///< no wanted delete is forgotten
  };

  /// Returns up to `limit` sort keys. From now on, and for some minutes, the collection's writes are recorded.
  Found find(const ring::ItemRange& range, const Wanted& wanted, std::size_t limit, Partition partition,
             std::uint64_t now_ms);
  /// Records the dots of an item's new row, which `seen` has already.
  void record(const ring::Key& key, const causal::Object& row, const causal::Seen& seen, std::uint64_t now_ms);
  /// Records a walk that find() has just asked for, or its beginning, with the writes that it has found.
  void record(Walk walk, const std::map<causal::Dot, Bytes>& writes);
  void clear() { *this = ItemChanges(bytes_max_); }
  bool empty() const { return logs_.empty(); }

 private:
  /// Invariant: each dot of the collection's rows is in `writes`, `evicted` or `earlier`. Within a walk, its floor
  /// takes the place of `earlier`.
  struct Log {
    Bytes collection;
    std::uint64_t life{};
    causal::Seen earlier;  ///< than the log
    causal::Seen evicted{}, evicted_deletes{};
    std::map<causal::Dot, Bytes> writes{};                  ///< with their sort keys
    std::set<std::pair<BytesView, causal::Dot>> by_name{};  ///< the same
    std::map<Bytes, Walk> walks{};                          ///< by their starts
    std::uint64_t used_ms{};

    std::set<Bytes> names_of(const ring::ItemRange& range, const Wanted& wanted, std::size_t limit) const;
    std::optional<Walk> missing_walk(ring::ItemRange range, const causal::Seen& since);
    /// Returns the last walk that begins at or before the sort key, or null.
    Walk* walk_from(const Bytes& sort_key);
  };
  struct Write {
    Token collection;
    causal::Dot dot;
    bool follows_all{};  ///< all earlier dots of its actor had been seen
    bool deletes{};
    std::size_t bytes{};
  };

  void add(Log& log, BytesView sort_key, Write write);
  void forget_oldest();
  void drop_unused(std::uint64_t now_ms);

  std::map<Token, Log> logs_;
  std::deque<Write> order_;  ///< oldest first; also of logs that have been dropped
  std::size_t bytes_{};
  std::size_t walk_bytes_{};  ///< has a limit of the same size
  std::size_t bytes_max_;
  std::uint64_t swept_ms_{};
};

}  // namespace starling::storage
