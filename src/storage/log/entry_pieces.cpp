#include "storage/log/entry_pieces.hpp"

#include <algorithm>
#include <utility>

#include "format/item.hpp"
#include "storage/outline.hpp"

namespace starling::storage::log {

EntryPieces::EntryPieces(Log& log, const Index::Slot& slot, Reader reader)
    : log_(log), place_(slot.place), reader_(reader), entry_(peek_entry(read(0, row_piece_bytes, head_))) {
  if (!entry_ && !is_deferred_) entry_ = peek_entry(read(0, row_piece_bytes + ring::key_bytes_max, head_));
  if (entry_ && (entry_->id != slot.id || ring::token_of(entry_->key) != slot.id.token)) entry_.reset();
}

bool EntryPieces::read_outline(Bytes& to) {
  if (entry_->outline_checksum == 0) return false;
  BytesView known = entry_->row;
  auto outline = outline_of(entry_->id.token, entry_->key, row_bytes(), [&](std::size_t offset, std::size_t size) {
    return known.empty() ? read(place_.size - row_bytes() + offset, size, to) : std::exchange(known, {});
  });
  if (!outline || checksum_of_outline(*outline) != entry_->outline_checksum) return false;
  to = *std::move(outline);
  return true;
}

BytesView EntryPieces::read(std::size_t offset, std::size_t size, Bytes& to) {
  const Place piece{place_.segment, static_cast<std::uint32_t>(place_.offset + offset),
                    static_cast<std::uint32_t>(std::min(size, place_.size - offset))};
  const auto got = log_.read(piece, to, reader_);
  is_deferred_ |= storage::is_deferred(got);
  return got ? BytesView(to) : BytesView();
}

}  // namespace starling::storage::log
