#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "storage/bucket_size.hpp"
#include "storage/row_totals.hpp"

namespace starling::storage {

/// Estimates the sizes of collections from a sample of their items, so that most small ones take no memory. Tokens
/// choose the sample, so replicas agree, and an erased row takes away what it had added.
class CollectionSizes {
 public:
  struct Sample {
    BytesView collection;  ///< its prefix
    RowTotals change;
  };
  /// Returns how the change of a row changes the estimate of a collection, if at all.
  static std::optional<Sample> sample(BytesView key, Token token, const RowTotals& before, const RowTotals& after);
  void count(BytesView collection, const RowTotals& change);

  using Visitor = std::function<void(BytesView collection, const RowTotals& size)>;
  /// Visits the collections with this prefix that are large enough for a useful estimate.
  void visit_large(BytesView prefix, const Visitor& visit) const;
  /// Returns the few of them with the most items or the most bytes.
  std::vector<CollectionSize> largest() const;

  const std::map<Bytes, RowTotals, std::less<>>& sampled() const { return sampled_; }
  /// Estimates the memory in use.
  std::uint64_t memory_bytes() const { return memory_bytes_; }

 private:
  using Ranking = std::set<std::pair<std::uint64_t, Bytes>, std::greater<>>;
  void rank(const Bytes& collection, const RowTotals& size, bool listed);

  std::map<Bytes, RowTotals, std::less<>> sampled_;
  Ranking by_items_, by_bytes_;  ///< the large ones
  std::uint64_t memory_bytes_{};
};

}  // namespace starling::storage
