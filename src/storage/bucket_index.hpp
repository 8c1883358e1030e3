#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "causal/bitmap.hpp"
#include "format/key.hpp"
#include "storage/bucket_size.hpp"
#include "storage/collection_sizes.hpp"
#include "storage/engine.hpp"
#include "storage/row_totals.hpp"

namespace starling::storage {

/// One of 2^20 equal token ranges. With a billion keys in the cluster it holds a thousand rows.
struct Cell {
  static constexpr unsigned shift = 44;
  std::uint32_t number{};

  static Cell of(Token token) { return {static_cast<std::uint32_t>(token.value >> shift)}; }
  Token first() const { return {std::uint64_t{number} << shift}; }
  Token last() const { return {first().value + ((std::uint64_t{1} << shift) - 1)}; }
};

/// Knows the size of each key space and the cells that hold its rows, so that a scan can skip all other cells. Every
/// engine keeps one in memory.
class BucketIndex {
 public:
  using Id = std::uint32_t;
  struct Space {
    Bytes prefix;
    RowTotals totals;
    causal::Bitmap cells;  ///< may include empty ones
  };

  /// Returns the id of a key space, and adds it if it is new.
  Id add(BytesView prefix);
  std::optional<Id> find(BytesView prefix) const;
  /// Frees the ids of spaces without rows for reuse.
  void prune();

  void count(Id id, const RowTotals& change);
  /// Counts the change of a row towards its collection, if it is an item.
  void count_item(BytesView key, Token token, const RowTotals& before, const RowTotals& after) {
    if (const auto sample = CollectionSizes::sample(key, token, before, after))
      collections_.count(sample->collection, sample->change);
  }
  void mark(Id id, Cell cell) { spaces_[id].cells.add(cell.number); }
  void unmark(Id id, Cell cell) { spaces_[id].cells.remove(cell.number); }

  /// Returns the lowest token in [first, last] that a row of the space may have.
  std::optional<Token> next_token(Id id, Token first, Token last) const;
  using ScanFrom = std::function<Result<>(const ring::Key& after, const Engine::RowVisitor& visit)>;
  /// Runs an engine's scan, and restarts it to skip the cells that have no key with this prefix.
  Result<> scan(BytesView prefix, ring::Key after, Token last, const Engine::RowVisitor& visit,
                const ScanFrom& scan_from) const;
  /// Answers MeasureBuckets.
  std::vector<BucketSize> sizes(std::span<const std::pair<Token, Token>> excluded) const;
  /// Returns the spaces by id. Unused ones have no rows.
  const std::vector<Space>& spaces() const { return spaces_; }
  CollectionSizes& collections() { return collections_; }
  const CollectionSizes& collections() const { return collections_; }
  /// Estimates the memory in use.
  std::uint64_t memory_bytes() const { return memory_bytes_ + collections_.memory_bytes(); }

 private:
  std::vector<Space> spaces_;
  std::map<Bytes, Id, std::less<>> ids_;
  std::vector<Id> maybe_empty_;
  std::vector<Id> unused_;
  Id last_found_{};  ///< by add(); successive writes often share a key space
  CollectionSizes collections_;
  std::uint64_t memory_bytes_{};
};

}  // namespace starling::storage
