#include <algorithm>
#include <utility>

#include "base/hash.hpp"
#include "storage/log/store.hpp"

namespace starling::storage::log {

/// One pass over a token range of a table. It takes slots in batches to prefetch their entries, which are scattered
/// over the log.
struct Store::Scanner {
  Store& store;
  const Index& index;
  const ring::Key* after;
  Token last;
  const RowFilter* filter;  ///< null: all rows, whole
  const EntryVisitor& visit;
  std::optional<BucketIndex::Id> space{};
  std::vector<Index::Slot> batch{};
  Bytes head{};
  Bytes outline{};

  Result<> run() {
    if (const BytesView prefix = filter != nullptr ? ring::key_space_of(filter->prefix) : ""; !prefix.empty()) {
      space = store.buckets().find(prefix);
      if (!space) return {};
    }
    std::optional<Token> next = next_token(after != nullptr ? after->token : Token{});
    // Few at first: most scans are short.
    for (std::size_t count = 8; next; count = std::min<std::size_t>(2 * count, 128)) {
      batch.clear();
      while (next && batch.size() < count) next = collect(*next, count);
      prefetch();
      if (auto sorted = sort_collisions(); !sorted) return sorted;
      for (const Index::Slot& slot : batch) {
        const auto entry = read(slot);
        if (!entry) return std::unexpected(entry.error());
        if (is_after_start(*entry) && !visit(*entry)) return {};
      }
    }
    return {};
  }

  std::optional<Token> next_token(Token from) const {
    if (space) return store.buckets().next_token(*space, from, last);
    return from <= last ? std::optional(from) : std::nullopt;
  }

  /// Adds slots until the batch is full or cells can be skipped, but never splits a token. Returns where to resume.
  std::optional<Token> collect(Token from, std::size_t count) {
    std::optional<Token> resume;
    index.visit_from({from}, [&](const Index::Slot& slot) {
      const Token token = slot.id.token;
      const bool wanted = !space || RowLabels::space_of(slot) == *space;
      if (token > last || (batch.size() >= count && token != from) || (!wanted && token > Cell::of(from).last())) {
        resume = next_token(token);
        return false;
      }
      if (wanted) batch.push_back(slot);
      from = token;
      return true;
    });
    return resume;
  }

  void prefetch() {
    const bool skips_values =
        filter != nullptr && (filter->names_only || filter->prefix != ring::key_space_of(filter->prefix));
    std::vector<Place> places;
    places.reserve(batch.size());
    for (auto [id, place, tag] : batch) {
      if (reads_in_pieces(place) && (skips_values || place.size >= large_bytes)) place.size = row_piece_bytes;
      if (!store.is_in_frame(place)) places.push_back(place);
    }
    store.log_->fetch(places);
  }

  /// Puts the slots that share a token into key order.
  Result<> sort_collisions() {
    const auto token_of = [](const Index::Slot& slot) { return slot.id.token; };
    for (auto at = batch.begin(); (at = std::ranges::adjacent_find(at, batch.end(), {}, token_of)) != batch.end();) {
      std::map<Bytes, Index::Slot> ordered;
      for (auto same = at; same != batch.end() && same->id.token == at->id.token; ++same) {
        const auto entry = store.read(same->place, store.shown_);
        if (!entry) return std::unexpected(entry.error());
        ordered.emplace(entry->key, *same);
      }
      for (const auto& [key, slot] : ordered) *at++ = slot;
    }
    return {};
  }

  bool is_after_start(const Entry& entry) const {
    return after == nullptr || entry.id.token != after->token || entry.key > after->bytes;
  }
  bool reads_in_pieces(const Place& place) const {
    return filter != nullptr && place.size > small_row_bytes && !store.is_in_frame(place);
  }

  Result<Entry> read(const Index::Slot& slot) {
    if (reads_in_pieces(slot.place))
      if (const auto entry = read_without_values(slot)) return *entry;
    return store.read(slot.place, store.shown_);
  }

  /// Returns the entry with no row or with its outline. The token verifies the key, and a checksum the outline. Returns
  /// nothing if the values are wanted or anything is wrong; the full read then reports any damage.
  std::optional<Entry> read_without_values(const Index::Slot& slot) {
    auto found = peek_entry(read_piece(slot.place, 0, row_piece_bytes, head));
    if (!found) found = peek_entry(read_piece(slot.place, 0, row_piece_bytes + ring::key_bytes_max, head));
    if (!found || found->id != slot.id || hash64(found->key) != slot.id.token.value) return std::nullopt;
    const BytesView row_start = std::exchange(found->row, {});
    const std::size_t row_offset = head.size() - row_start.size();
    const std::size_t row_bytes = slot.place.size - row_offset;
    if (!is_after_start(*found) || !filter->wants(found->key, row_bytes)) return found;
    if (!filter->names_only || found->outline_checksum == 0) return std::nullopt;

    auto made = outline_of(slot.id.token, found->key, row_bytes, [&](std::size_t offset, std::size_t size) {
      return read_piece(slot.place, row_offset + offset, size, store.shown_);
    });
    if (!made || checksum_of_outline(*made) != found->outline_checksum) return std::nullopt;
    outline = *std::move(made);
    found->row = outline;
    return found;
  }

  BytesView read_piece(Place place, std::size_t offset, std::size_t size, Bytes& to) {
    place.offset += static_cast<std::uint32_t>(offset);
    place.size = static_cast<std::uint32_t>(std::min(size, place.size - offset));
    return store.log_->read_piece(place, to) ? BytesView(to) : BytesView();
  }
};

Result<> Store::scan(TableId table, const EntryVisitor& visit) {
  return Scanner{*this, index(table), nullptr, Token{~std::uint64_t{0}}, nullptr, visit}.run();
}

Result<> Store::scan(TableId table, const ring::Key& after, Token last, const EntryVisitor& visit) {
  return Scanner{*this, index(table), &after, last, nullptr, visit}.run();
}

Result<> Store::scan_rows(const RowFilter& filter, const ring::Key& after, Token last, const EntryVisitor& visit) {
  return Scanner{*this, index(rows_table), &after, last, &filter, visit}.run();
}

}  // namespace starling::storage::log
