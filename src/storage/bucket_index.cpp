#include "storage/bucket_index.hpp"

#include <algorithm>
#include <tuple>

#include "format/key.hpp"

namespace starling::storage {

namespace {

/// A bitmap has up to 16 containers, each an array of 2-byte numbers with spare capacity, or 8 KiB of bits.
std::uint64_t memory_of(const BucketIndex::Space& space) {
  const std::uint64_t rows = space.totals.rows;
  if (rows == 0) return 0;
  return 256 + 2 * space.prefix.size() + 64 * std::min<std::uint64_t>(rows, 16) +
         std::min<std::uint64_t>(3 * rows, 16 * 8192);
}

/// Returns sum * part / whole, rounded up.
std::uint64_t part_of(std::uint64_t sum, std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : static_cast<std::uint64_t>((static_cast<__uint128_t>(sum) * part + whole - 1) / whole);
}

}  // namespace

BucketIndex::Id BucketIndex::add(BytesView prefix) {
  // An unused id has an empty prefix.
  if (!prefix.empty() && !spaces_.empty() && spaces_[last_found_].prefix == prefix) return last_found_;
  if (const auto known = find(prefix)) return last_found_ = *known;
  if (unused_.empty()) {
    unused_.push_back(static_cast<Id>(spaces_.size()));
    spaces_.emplace_back();
  }
  const Id id = unused_.back();
  unused_.pop_back();
  spaces_[id].prefix = prefix;
  ids_.emplace(prefix, id);
  maybe_empty_.push_back(id);
  return id;
}

std::optional<BucketIndex::Id> BucketIndex::find(BytesView prefix) const {
  const auto found = ids_.find(prefix);
  return found == ids_.end() ? std::nullopt : std::optional(found->second);
}

void BucketIndex::prune() {
  for (const Id id : std::exchange(maybe_empty_, {})) {
    Space& space = spaces_[id];
    if (space.totals.rows != 0 || find(space.prefix) != id) continue;
    ids_.erase(space.prefix);
    space = Space();
    unused_.push_back(id);
  }
}

void BucketIndex::count(Id id, const RowTotals& change) {
  Space& space = spaces_[id];
  memory_bytes_ -= memory_of(space);
  space.totals = space.totals + change;
  memory_bytes_ += memory_of(space);
  if (space.totals.rows == 0) maybe_empty_.push_back(id);
}

std::optional<Token> BucketIndex::next_token(Id id, Token first, Token last) const {
  const causal::Bitmap& cells = spaces_[id].cells;
  if (const std::uint32_t cell = Cell::of(first).number; !cells.contains(cell)) {
    if (cells.isEmpty() || cells.maximum() < cell) return std::nullopt;
    auto next = cells.begin();
    causal::skip_to(next, cell);
    first = Cell{*next}.first();
  }
  return first <= last ? std::optional(first) : std::nullopt;
}

Result<> BucketIndex::scan(BytesView prefix, ring::Key after, Token last, const Engine::RowVisitor& visit,
                           const ScanFrom& scan_from) const {
  if (ring::key_space_of(prefix).empty()) return scan_from(after, visit);
  const auto id = find(ring::key_space_of(prefix));
  if (!id) return {};
  for (auto resume = next_token(*id, after.token, last); resume;) {
    if (*resume != after.token) after = {.bytes = {}, .token = *resume};
    resume.reset();
    auto scanned = scan_from(after, [&](Token token, BytesView key, BytesView row) {
      const auto next = next_token(*id, token, last);
      if (next == token) return visit(token, key, row);
      resume = next;
      return Engine::Visit::stop;
    });
    if (!scanned) return scanned;
  }
  return {};
}

std::vector<BucketSize> BucketIndex::sizes(std::span<const std::pair<Token, Token>> excluded) const {
  causal::Bitmap excluded_cells;
  for (const auto& [first, last] : excluded) excluded_cells.addRange(Cell::of(first).number, Cell::of(last).number + 1);
  std::vector<BucketSize> sizes;
  for (const auto& [prefix, totals, cells] : spaces_) {
    const ring::Key start{.bytes = prefix, .token = {}};
    const bool atomic = ring::is_register(start.kind);
    const bool items = ring::is_item(start.kind);
    if (totals.keys == 0 || (!atomic && !ring::holds_plain_values(start.kind))) continue;
    const std::uint64_t all = cells.cardinality();
    const std::uint64_t included = all - cells.and_cardinality(excluded_cells);
    if (included == 0) continue;
    // A large collection has no more cells than a small one, so only the other rows are divided by cells.
    RowTotals large, large_included;
    collections_.visit_large(prefix, [&](BytesView collection, const RowTotals& size) {
      large = large + size;
      if (!excluded_cells.contains(Cell::of(ring::token_of(collection)).number)) large_included = large_included + size;
    });
    const auto share = [&](std::uint64_t sum, std::uint64_t RowTotals::*field) {
      const std::uint64_t rest = sum - std::min(sum, large.*field);
      return part_of(rest, included, all) + part_of(sum - rest, large_included.*field, large.*field);
    };
    const Bytes bucket = items ? Bytes(ring::split_item(prefix + Bytes(2, '\0'))->bucket) : Bytes(start.bucket());
    sizes.push_back(
        {bucket, atomic, share(totals.keys, &RowTotals::keys), share(totals.bytes, &RowTotals::bytes), items});
  }
  std::ranges::sort(sizes, {}, [](const BucketSize& size) { return std::tie(size.bucket, size.atomic, size.items); });
  return sizes;
}

}  // namespace starling::storage
