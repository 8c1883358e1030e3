#include "coordinator/scan_page.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "atomic/round.hpp"
#include "base/planted.hpp"
#include "causal/alias.hpp"
#include "causal/codec.hpp"
#include "causal/lost_row.hpp"
#include "coordinator/peer_object.hpp"
#include "storage/known_rows.hpp"

namespace starling::coordinator {

namespace {

bool to_the_end(const storage::ScanAnswer& page) { return page.complete_to.bytes.empty(); }

bool speaks_for(const storage::ScanAnswer& page, const ring::Key& key, RowOrder before) {
  return to_the_end(page) || !before(page.complete_to, key);
}

std::size_t count_rows(const storage::ScanAnswer& page) { return page.packed ? page.packed->size() : page.rows.size(); }

/// Checks of packed items what check_page() checks of rows. If they are in order, their ends show their range.
bool are_in_place(const format::ItemPage& items, const ring::Key& complete_to, const ring::ItemRange& range) {
  const auto before = [&](BytesView a, BytesView b) { return range.reverse ? b < a : a < b; };
  for (std::size_t i = 1; i < items.size(); ++i)
    if (!before(items[i - 1].sort_key, items[i].sort_key)) return false;
  const BytesView last = items[items.size() - 1].sort_key;
  return range.contains(items[0].sort_key) && range.contains(last) &&
         (complete_to.bytes.empty() || !before(complete_to.key(), last));
}

/// Drops the siblings that another replica has seen, and whose tombstone it has reaped. A replica that was rolled back
/// can still have them, and so can one that has missed a resync.
void drop_reaped(storage::ScanAnswer& page, storage::ScanAnswer& other, RowOrder before) {
  auto theirs = other.rows.begin();
  for (auto& [key, object] : page.rows) {
    while (theirs != other.rows.end() && before(theirs->key, key)) ++theirs;
    const bool is_plain = ring::holds_plain_values(key.kind);
    if (theirs != other.rows.end() && theirs->key == key) {
      if (is_plain) causal::cover_aliased(theirs->object, object);
      continue;
    }
    causal::Object absent = other.absent;
    if (is_plain) causal::cover_aliased(absent, object);
    if (!page.verified || causal::check_for_lost_row(object, absent) != causal::JoinCheck::row_lost)
      object = causal::join(std::move(object), std::move(absent));
  }
}

}  // namespace

Result<storage::ScanAnswer> decode_page(const wire::ScanReply& reply, const causal::Baselines* baselines) {
  storage::ScanAnswer page{.verified = reply.verified, .summary = reply.summary, .confirmed = reply.confirmed};
  page.rows.reserve(reply.rows.size());
  for (const auto& row : reply.rows) {
    auto key = ring::Key::from_bytes(row.key);
    if (!key) return std::unexpected(std::move(key.error()));
    auto object = decode_peer_object(row.object, baselines);
    if (!object) return std::unexpected(std::move(object.error()));
    page.rows.push_back({std::move(*key), std::move(*object)});
  }
  auto absent = reply.absent.empty() ? causal::Object() : decode_peer_object(reply.absent, baselines);
  if (!absent) return std::unexpected(std::move(absent.error()));
  page.absent.context = std::move(absent->context);
  auto seen = reply.seen.empty() ? causal::Seen() : causal::decode_seen(reply.seen, baselines);
  if (!seen) return std::unexpected(std::move(seen.error()));
  page.seen = *std::move(seen);
  page.lacks_deletes = reply.lacks_deletes;
  page.holds_unsettled = reply.holds_unsettled;
  page.issued = {reply.actor, reply.counter};
  if (reply.complete_to.empty()) return page;
  auto complete_to = ring::Key::from_bytes(reply.complete_to);
  if (!complete_to) return std::unexpected(std::move(complete_to.error()));
  page.complete_to = std::move(*complete_to);
  return page;
}

Result<void> check_page(const storage::ScanAnswer& page, const ScanCursor& from, const ring::Ring& ring,
                        RowOrder before) {
  const ring::Key* last = from.after.bytes.empty() ? nullptr : &from.after;
  const auto follows = [&](const ring::Key& key) {
    const ring::ItemRange* items = before.items;
    if (items != nullptr && !items->contains_key(key.bytes)) return false;
    return ring.partition_of(key.token) == from.partition && (last == nullptr || before(*last, key));
  };
  if (!to_the_end(page) && !follows(page.complete_to))
    return fail(ErrorCode::malformed, "a scan page does not advance");
  for (const auto& row : page.rows) {
    if (!follows(row.key) || !speaks_for(page, row.key, before))
      return fail(ErrorCode::malformed, "a scan page has misplaced rows");
    last = &row.key;
  }
  if (!page.packed) return {};
  bool in_place = are_in_place(*page.packed, page.complete_to, *before.items);
  for (std::size_t i = 0; i < page.packed->size(); ++i)
    in_place &= ring.partition_of((*page.packed)[i].token) == from.partition;
  if (!in_place) return fail(ErrorCode::malformed, "a scan page has misplaced rows");
  return {};
}

std::vector<std::uint64_t> digests_of(const storage::ScanAnswer& page) {
  std::vector<std::uint64_t> digests;
  digests.reserve(count_rows(page));
  for (std::size_t i = 0; page.packed && i < page.packed->size(); ++i) digests.push_back((*page.packed)[i].digest);
  for (const auto& [key, object] : page.rows) {
    // Another replica's copy of a proposal may record the votes that this one lacks.
    const bool needs_votes = ring::is_register(key.kind) && !atomic::shows_chosen(object);
    digests.push_back(needs_votes ? 0 : storage::scan_digest(storage::share_of(key.token, object)));
  }
  return digests;
}

Result<void> add_confirmed(storage::ScanAnswer& page, std::span<const storage::ScannedRow> first, RowOrder before) {
  if (planted(Bug::scan_mismatch_ignored) && !first.empty()) page = {.rows = {first.begin(), first.end()}};
  const auto sent = std::ssize(page.rows);
  std::size_t next = 0;
  for (const std::uint32_t position : page.confirmed) {
    if (position < next || position >= first.size())
      return fail(ErrorCode::malformed, "a scan page confirms rows that it was not asked about");
    next = position + 1;
    // Equal siblings have replaced the same writes. The replica adds only what it has seen of the partition.
    page.rows.emplace_back(first[position]).object.context.join(page.absent.context);
  }
  std::ranges::inplace_merge(page.rows, page.rows.begin() + sent, before, &storage::ScannedRow::key);
  return {};
}

bool absorb_confirmation(storage::ScanAnswer& first, const storage::ScanAnswer& page) {
  const auto all = std::views::iota(std::size_t{0}, count_rows(first));
  if (!page.rows.empty() || !to_the_end(page) || !std::ranges::equal(page.confirmed, all)) return false;
  if (!first.absent.context.covers(page.absent.context))
    for (storage::ScannedRow& row : first.rows) row.object.context.join(page.absent.context);
  first.absent.context.join(page.absent.context);
  first.seen.join(page.seen);
  return true;
}

storage::ScanAnswer join_pages(std::vector<storage::ScanAnswer> pages, RowOrder before) {
  if (pages.size() == 1) return std::move(pages.front());
  for (auto& page : pages)
    for (auto& other : pages)
      if (&other != &page) drop_reaped(page, other, before);
  storage::ScanAnswer joined;
  std::vector<storage::ScannedRow> rows;
  for (auto& page : pages) {
    if (!to_the_end(page) && speaks_for(joined, page.complete_to, before)) joined.complete_to = page.complete_to;
    joined.seen.join(page.seen);
    joined.absent.context.join(page.absent.context);
    std::move(page.rows.begin(), page.rows.end(), std::back_inserter(rows));
  }
  if (planted(Bug::query_past_short_page) && before.items != nullptr) joined.complete_to = pages.front().complete_to;
  std::ranges::sort(rows, before, &storage::ScannedRow::key);
  for (auto& row : rows) {
    if (!speaks_for(joined, row.key, before)) break;
    if (!joined.rows.empty() && joined.rows.back().key == row.key)
      joined.rows.back().object = causal::join(std::move(joined.rows.back().object), std::move(row.object));
    else
      joined.rows.push_back(std::move(row));
  }
  return joined;
}

const causal::Object& state_in(const storage::ScanAnswer& page, const ring::Key& key, RowOrder before) {
  const auto row = std::ranges::lower_bound(page.rows, key, before, &storage::ScannedRow::key);
  return row != page.rows.end() && row->key == key ? row->object : page.absent;
}

std::set<ring::Key> differing_keys(const std::vector<storage::ScanAnswer>& pages, RowOrder before) {
  std::set<ring::Key> differing;
  for (std::size_t i = 0; pages.size() > 1 && i < pages.size(); ++i)
    for (const storage::ScannedRow& row : pages[i].rows) {
      const auto covers = [&](const storage::ScanAnswer& page) { return speaks_for(page, row.key, before); };
      if (!ring::holds_plain_values(row.key.kind) || !std::ranges::all_of(pages, covers)) continue;
      const causal::Object& next = state_in(pages[(i + 1) % pages.size()], row.key, before);
      if (causal::digest(row.object) != causal::digest(next)) differing.insert(row.key);
    }
  return differing;
}

std::vector<causal::Dot> unshared_values(const std::vector<storage::ScanAnswer>& pages, const std::set<ring::Key>& keys,
                                         RowOrder before) {
  std::vector<causal::Dot> dots;
  for (const ring::Key& key : keys)
    for (const storage::ScanAnswer& page : pages)
      for (const causal::Dot dot : causal::live_dots(state_in(page, key, before)))
        if (std::ranges::any_of(pages, [&](const auto& other) { return !state_in(other, key, before).find(dot); }))
          dots.push_back(dot);
  std::ranges::sort(dots);
  return dots;
}

}  // namespace starling::coordinator
