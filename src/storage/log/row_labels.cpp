#include "storage/log/row_labels.hpp"

namespace starling::storage::log {

namespace {

constexpr std::uint32_t live_flag = 1;
constexpr std::uint32_t manifest_flag = 2;
constexpr std::uint32_t single_flag = 4;
constexpr std::uint32_t spent_flag = 8;

bool has_row_in(const Index& rows, BucketIndex::Id space, Cell cell) {
  bool found = false;
  rows.visit_from({cell.first()}, [&](const Index::Slot& slot) {
    if (slot.id.token > cell.last()) return false;
    found = RowLabels::space_of(slot) == space;
    return !found;
  });
  return found;
}

}  // namespace

RowLabel RowLabels::label_of(const Entry& entry, const causal::Object* object) {
  if (entry.erased || entry.table != rows_table) return {};
  const auto label = [&](const auto& row) {
    return RowLabel{buckets_.add(ring::key_space_of(entry.key)), content_of(entry.key, row),
                    summary_of(entry.id.token, row)};
  };
  return object != nullptr ? label(*object) : label(entry.row);
}

RowLabel RowLabels::label_of(const Index::Slot& slot) const {
  const std::uint64_t chunk_bytes = (slot.tag & manifest_flag) != 0 ? chunk_bytes_.at(slot.id) : 0;
  return {space_of(slot), {.live = (slot.tag & live_flag) != 0, .chunk_bytes = chunk_bytes}, summary_in(slot)};
}

RowSummary RowLabels::summary_in(const Index::Slot& slot) {
  const auto [first, second] = slot.payload;
  return {first, static_cast<std::uint32_t>(second), static_cast<std::uint32_t>(second >> 32),
          (slot.tag & single_flag) != 0, (slot.tag & spent_flag) != 0};
}

std::pair<Place, RowLabel> RowLabels::set(Index& rows, SlotId id, Place place, const RowLabel& label) {
  const auto [live, chunk_bytes] = label.content;
  const auto [actor_or_sum, n_or_live, expiry_s, single, spent] = label.summary;
  const std::uint32_t tag = label.space << flag_bits | (live ? live_flag : 0) | (chunk_bytes != 0 ? manifest_flag : 0) |
                            (single ? single_flag : 0) | (spent ? spent_flag : 0);
  const Index::Slot old = rows.exchange({id, place, tag, {actor_or_sum, n_or_live | std::uint64_t{expiry_s} << 32}});
  const RowLabel old_label = label_of(old);
  if (old_label.content.chunk_bytes != 0) chunk_bytes_.erase(id);
  if (chunk_bytes != 0) chunk_bytes_.emplace(id, chunk_bytes);

  const RowTotals added = RowTotals::of(label.content, place.size);
  const RowTotals removed = -RowTotals::of(old_label.content, old.place.size);
  if (place && old.place && label.space == old_label.space) {
    buckets_.count(label.space, added + removed);
    return {old.place, old_label};
  }
  const Cell cell = Cell::of(id.token);
  if (place) {
    buckets_.count(label.space, added);
    buckets_.mark(label.space, cell);
  }
  if (old.place) {
    buckets_.count(old_label.space, removed);
    if (!has_row_in(rows, old_label.space, cell)) buckets_.unmark(old_label.space, cell);
  }
  return {old.place, old_label};
}

}  // namespace starling::storage::log
