#include "storage/collection_sizes.hpp"

#include <algorithm>

#include "format/item.hpp"

namespace starling::storage {

namespace {

/// Gives a standard error of 6 % at 10,000 items, and 0.6 % at a million.
constexpr std::uint64_t items_per_sample = 32;
/// Every row of this size is counted.
constexpr std::uint64_t unsampled_bytes_min = 32 * 1024;

bool is_large_collection(const RowTotals& size) { return size.keys >= 1000 || size.bytes >= 16'000'000; }

RowTotals weighted(Token token, const RowTotals& row) {
  if (row.bytes >= unsampled_bytes_min) return {.keys = row.keys, .bytes = row.bytes};
  if (token.value % items_per_sample != 0) return {};
  return {.keys = row.keys * items_per_sample, .bytes = row.bytes * items_per_sample};
}

std::uint64_t tree_node_bytes(BytesView key) { return 112 + key.size(); }

}  // namespace

std::optional<CollectionSizes::Sample> CollectionSizes::sample(BytesView key, Token token, const RowTotals& before,
                                                               const RowTotals& after) {
  const RowTotals change = weighted(token, after) + -weighted(token, before);
  const auto item = change == RowTotals{} ? std::nullopt : ring::split_item(key);
  return item ? std::optional(Sample{item->prefix, change}) : std::nullopt;
}

void CollectionSizes::count(BytesView collection, const RowTotals& change) {
  const auto [at, is_new] = sampled_.try_emplace(Bytes(collection));
  if (is_new) memory_bytes_ += tree_node_bytes(collection);
  rank(at->first, at->second, false);
  at->second = at->second + change;
  rank(at->first, at->second, true);
  if (at->second != RowTotals{}) return;
  memory_bytes_ -= tree_node_bytes(collection);
  sampled_.erase(at);
}

void CollectionSizes::rank(const Bytes& collection, const RowTotals& size, bool listed) {
  if (!is_large_collection(size)) return;
  if (listed) {
    by_items_.emplace(size.keys, collection);
    by_bytes_.emplace(size.bytes, collection);
  } else {
    by_items_.erase({size.keys, collection});
    by_bytes_.erase({size.bytes, collection});
  }
}

void CollectionSizes::visit_large(BytesView prefix, const Visitor& visit) const {
  for (auto at = sampled_.lower_bound(prefix); at != sampled_.end() && at->first.starts_with(prefix); ++at)
    if (is_large_collection(at->second)) visit(at->first, at->second);
}

std::vector<CollectionSize> CollectionSizes::largest() const {
  constexpr std::size_t ranks = 5;
  constexpr std::size_t name_bytes_max = 128;  // the list travels in every report of usage
  std::vector<CollectionSize> sizes;
  for (const Ranking* ranking : {&by_bytes_, &by_items_}) {
    for (std::size_t taken = 0; const auto& [amount, prefix] : *ranking) {
      if (++taken > ranks) break;
      const ring::ItemNames names = ring::split_item(prefix).value();
      const RowTotals& totals = sampled_.at(prefix);
      CollectionSize size{Bytes(names.bucket), Bytes(names.collection), ring::token_of(prefix), totals.keys,
                          totals.bytes};
      if (size.name.size() > name_bytes_max) size.name.replace(name_bytes_max, Bytes::npos, "...");
      if (std::ranges::count(sizes, size) == 0) sizes.push_back(std::move(size));
    }
  }
  return sizes;
}

}  // namespace starling::storage
