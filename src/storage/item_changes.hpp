#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include "causal/object.hpp"
#include "ring/key.hpp"

namespace starling::storage {

/// Remembers the latest writes to the collections that are being watched, so that a watch finds them without a walk
/// over its range. It is a cache in memory: a forgotten write costs that walk, and is still found.
class ItemChanges {
 public:
  explicit ItemChanges(std::size_t bytes_max = std::size_t{8} * 1024 * 1024) : bytes_max_(bytes_max) {}

  /// The state of a collection's partition on this replica.
  struct Partition {
    const causal::Seen& seen;
    std::uint64_t life{};  ///< changes whenever `seen` shrinks
  };

  /// Returns the first `limit` sort keys of the range that were written with dots outside `since`, or nothing if not
  /// all of those are remembered. From now on, and for some minutes, the collection's writes are recorded.
  std::optional<std::set<BytesView>> find(const ring::ItemRange& range, const causal::Seen& since, std::size_t limit,
                                          Partition partition, std::uint64_t now_ms);
  /// Records the dots of an item's new row, which `seen` has already.
  void record(const ring::Key& key, const causal::Object& row, const causal::Seen& seen, std::uint64_t now_ms);
  bool empty() const { return logs_.empty(); }

 private:
  /// Invariant: each dot of the collection's rows is in `forgotten` or in `writes`.
  struct Log {
    Bytes collection;
    std::uint64_t life{};
    causal::Seen forgotten;
    std::map<causal::Dot, Bytes> writes{};  ///< with their sort keys
    std::uint64_t used_ms{};
  };
  struct Write {
    Token collection;
    causal::Dot dot;
    std::size_t bytes{};
    bool follows_all{};  ///< all earlier dots of its actor had been seen
  };

  void forget_oldest();
  void drop_unused(std::uint64_t now_ms);

  std::map<Token, Log> logs_;
  std::deque<Write> order_;  ///< oldest first; also of logs that have been dropped
  std::size_t bytes_{};
  std::size_t bytes_max_;
  std::uint64_t swept_ms_{};
};

/// Returns the token that names an item's collection in signals, and nothing for another key.
inline std::optional<Token> collection_of(const ring::Key& key) {
  const auto item = key.kind == ring::KeyKind::item ? ring::split_item(key.bytes) : std::nullopt;
  return item ? std::optional(ring::token_of(item->prefix)) : std::nullopt;
}

}  // namespace starling::storage
