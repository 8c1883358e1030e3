// The functions of Store that reach the items of collections through the name index.
#include <algorithm>
#include <array>
#include <utility>

#include "storage/log/store.hpp"

namespace starling::storage::log {

namespace {

constexpr std::size_t item_batch_max = 32;

std::unexpected<Error> name_without_row() {
  return fail(ErrorCode::storage_failed, "the index names an item that the log lacks: delete the files index-*");
}

}  // namespace

/// One pass over a range of items.
struct Store::ItemScanner {
  Store& store;
  const ring::ItemRange& range;
  const RowFilter& filter;
  const Engine::RowVisitor& visit;
  std::size_t live_rows{}, spent_rows{};  ///< that were read
  Result<> done{};

  Result<> run() {
    store.visit_items(range, filter.rows_expected, [this](auto keys, auto slots) { return visit_batch(keys, slots); });
    return std::move(done);
  }

  /// Returns whether the scan continues. Does not touch the log for a row that the filter does not need.
  bool visit_batch(std::span<const BytesView> keys, std::span<const Index::Slot> slots) {
    std::array<bool, item_batch_max> needed;
    std::array<Place, item_batch_max> places;
    std::size_t fetched = 0;
    for (std::size_t i = 0; i < slots.size(); ++i) {
      needed[i] = !slots[i].place || is_needed(slots[i]);
      if (needed[i] && is_in_log(slots[i])) places[fetched++] = slots[i].place;
    }
    if (fetched > 1) store.log_->fetch({places.data(), fetched}, false);
    for (std::size_t i = 0; i < slots.size(); ++i) {
      auto row = needed[i] ? read(keys[i], slots[i]) : BytesView();
      if (!row) {
        if (is_deferred(row)) read_ahead(keys[i]);
        done = std::unexpected(std::move(row.error()));
        return false;
      }
      if (visit(slots[i].id.token, keys[i], *row) == Engine::Visit::stop) return false;
    }
    return true;
  }

  bool is_needed(const Index::Slot& slot) const {
    return !filter.needs || filter.needs(slot.id.token, RowLabels::summary_in(slot));
  }
  bool is_in_log(const Index::Slot& slot) const { return slot.place && !store.is_in_frame(slot.place); }
  bool is_outlined(const Index::Slot& slot) const { return filter.names_only && slot.place.size >= outlined_bytes_min; }

  /// Returns the row, its outline, or no bytes if it does not fit.
  Result<BytesView> read(BytesView key, const Index::Slot& slot) {
    if (!slot.place) return look_up(key, slot.id.token);
    const std::size_t bytes = slot.place.size - key.size();
    if (bytes > small_row_bytes && filter.fits && !filter.fits(bytes)) return BytesView();
    ++(RowLabels::summary_in(slot).spent ? spent_rows : live_rows);
    if (is_outlined(slot)) return look_up(key, slot.id.token);
    const auto entry = store.view(slot.place, store.shown_, Reader::request);
    if (!entry) return std::unexpected(entry.error());
    if (entry->key != key) return name_without_row();
    return entry->row;
  }

  /// Reads as for a single key, which finds outlines, and tells apart the keys that share a token.
  Result<BytesView> look_up(BytesView key, Token token) {
    const auto any_outline = filter.names_only ? Engine::OutlineTest([](BytesView) { return true; }) : nullptr;
    const auto entry = store.find(rows_table, {Bytes(key), token}, store.shown_, any_outline);
    if (!entry) return std::unexpected(entry.error());
    if (!*entry) return name_without_row();
    return (*entry)->row;
  }

  /// Has the rest of the expected rows read together with that of `key`. A caller that goes beyond them, or passes
  /// tombstones, gets as many more, so it is deferred only a few times.
  void read_ahead(BytesView key) {
    constexpr std::size_t bytes_max = 1024 * 1024;
    constexpr std::size_t names_max = 16'384;
    const std::size_t expected = filter.rows_expected != 0 ? filter.rows_expected : names_max;
    const std::size_t count = std::max(expected, live_rows) - std::min(expected, live_rows) + spent_rows;
    ring::ItemRange rest = range;
    rest.keep_after(key.substr(range.collection.size()));
    std::vector<Place> places;
    std::size_t bytes = 0;
    std::size_t names = 0;
    store.visit_items(rest, count, [&](auto, std::span<const Index::Slot> slots) {
      for (const Index::Slot& slot : slots) {
        if (places.size() == count || bytes >= bytes_max || ++names > names_max) return false;
        if (!is_in_log(slot) || !is_needed(slot)) continue;
        Place& place = places.emplace_back(slot.place);
        if (is_outlined(slot)) place.size = row_piece_bytes;
        bytes += place.size;
      }
      return true;
    });
    store.log_->read_ahead(places, Reader::request);
  }
};

Result<> Store::scan_items(const ring::ItemRange& range, const RowFilter& filter, const Engine::RowVisitor& visit) {
  return ItemScanner{*this, range, filter, visit}.run();
}

/// Looks up several slots at a time, so that their cache misses overlap, but at first only the `expected` ones.
void Store::visit_items(const ring::ItemRange& range, std::size_t expected, const ItemVisitor& visit) {
  const ring::ItemRange keys = key_bounds(range);
  const bool is_one_collection = ring::split_item(range.collection).has_value();
  const Token collection = ring::token_of(range.collection);
  const Index& rows = index(rows_table);
  std::array<Index::Slot, item_batch_max> slots;
  std::size_t visited = 0;
  names_.visit(keys.start, keys.end, keys.reverse, [&](std::span<const BytesView> names) {
    while (!names.empty()) {
      const std::size_t wanted = visited < expected ? expected - visited : visited - expected;
      const std::size_t count = std::min({names.size(), slots.size(), wanted + 1});
      for (std::size_t i = 0; i < count; ++i)
        slots[i] = {.id = {is_one_collection ? ring::item_token(collection, names[i]) : ring::token_of(names[i])}};
      rows.find_unshared({slots.data(), count});
      if (!visit(names.first(count), {slots.data(), count})) return false;
      visited += count;
      names = names.subspan(count);
    }
    return true;
  });
}

/// The index holds no names by token, so this reads the keys.
Result<> Store::erase_items(Token first, Token last) {
  if (names_.size() == 0) return {};
  const RowFilter keys_only{.names_only = true,
                            .fits = [](std::size_t) { return false; },
                            .skips = [](ring::KeyKind kind) { return !ring::is_item(kind); }};
  std::vector<std::pair<SlotId, Bytes>> items;
  auto done = scan_rows(keys_only, {.token = first}, last, [&](const Entry& entry) {
    items.emplace_back(entry.id, entry.key);
    return true;
  });
  for (const auto& [id, key] : items)
    if (done) done = write({.table = rows_table, .id = id, .erased = true, .key = key});
  return done;
}

/// Sums the sizes of the collections at a start. The saved index is fuzzy, so it cannot hold sums.
Result<> Store::measure_collections() {
  const auto measure = [&](BytesView key, Index::Slot slot) -> Result<> {
    if (!slot.place) {
      const auto entry = find(rows_table, {Bytes(key), slot.id.token}, shown_);
      if (!entry || !*entry) return entry ? name_without_row() : std::unexpected(entry.error());
      index(rows_table).visit_from((*entry)->id, [&](const Index::Slot& own) {
        slot = own;
        return false;
      });
    }
    labels_.buckets().count_item(key, slot.id.token, {},
                                 RowTotals::of(labels_.label_of(slot).content, slot.place.size));
    return {};
  };
  Result<> done;
  visit_items({}, 0, [&](auto keys, auto slots) {
    for (std::size_t i = 0; done && i < keys.size(); ++i) done = measure(keys[i], slots[i]);
    return done.has_value();
  });
  return done;
}

}  // namespace starling::storage::log
