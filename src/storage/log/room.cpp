#include "storage/log/room.hpp"

#include <algorithm>
#include <utility>

namespace starling::storage::log {

namespace {

/// A log that takes no writes may serve reads, and these wait for each step of the cleaner.
constexpr std::uint64_t idle_step_bytes = 128 * 1024;

std::unexpected<Error> full() { return fail(ErrorCode::disk_full, "the disk is full"); }

}  // namespace

Room::Room(Store& store, std::uint64_t segment_bytes, std::uint64_t spare_bytes)
    : store_(store), cleaner_(store), segment_bytes_(segment_bytes), spare_bytes_(spare_bytes) {
  if (spare_bytes_ != 0 && !(hold(spare_bytes_ * 5 / 4) && hold(spare_bytes_))) on_full();
}

// --- Transactions -----------------------------------------------------------------------------

Result<> Room::may_grow() {
  store_.log().use_spare_room(false);
  if (!full_) return {};
  return std::exchange(worth_a_look_, false) ? look() : full();
}

Result<> Room::use_spare_room() {
  if (spare_bytes_ == 0) return full();
  on_full();
  store_.log().use_spare_room(true);
  return {};
}

Result<> Room::begin() {
  auto begun = store_.begin();
  if (!begun && begun.error().code == ErrorCode::disk_full) on_full();
  return begun;
}

Result<> Room::commit() {
  const std::uint64_t before = store_.log().bytes();
  auto done = store_.commit();
  if (done) written_ += store_.log().bytes() - before;
  if (!done && done.error().code == ErrorCode::disk_full) on_full();
  return done;
}

void Room::on_full() {
  if (spare_bytes_ == 0 || std::exchange(full_, true)) return;
  worth_a_look_ = true;
}

// --- Between transactions ---------------------------------------------------------------------

/// Where an eighth of the log can go it is cleaned until there is room, or next to nothing can go: then the answer
/// stays the same until something is deleted, also after a start.
Result<> Room::look() {
  if (!full_) return {};
  const Log& log = store_.log();
  bool has_room = hold(spare_bytes_ * 5 / 4);
  if (!has_room && garbage() < log.bytes() / 8) return full();
  for (std::uint64_t left = log.bytes(); !has_room; left -= std::min(left, segment_bytes_)) {
    if (left == 0 || garbage() < log.bytes() / 16) return full();
    const auto cleaned = clean(segment_bytes_);
    if (!cleaned) return std::unexpected(cleaned.error());
    if (!*cleaned) return full();
    has_room = hold(spare_bytes_ * 5 / 4);
  }
  hold(spare_bytes_);
  full_ = false;
  return {};
}

/// To write less than is gone through keeps the log at its length.
Result<> Room::maintain(Engine::Pace pace) {
  const bool is_short_of_room = full_ && store_.log().spare_room().held() < spare_bytes_;
  std::uint64_t bytes = 4 * std::exchange(written_, 0);
  if (pace == Engine::Pace::idle) bytes = std::max(bytes, std::min(segment_bytes_, idle_step_bytes));
  if (is_short_of_room) bytes = std::max(bytes, segment_bytes_);
  const bool is_due = pace == Engine::Pace::idle || full_ ? too_long() : is_behind();
  if (!is_short_of_room && !is_due) return {};
  const auto cleaned = clean(bytes);
  has_cleaned_ = cleaned.value_or(false);
  worth_a_look_ = true;
  // A full disk is told to the next write; a start goes on.
  if (cleaned || cleaned.error().code == ErrorCode::disk_full) return {};
  return std::unexpected(cleaned.error());
}

/// Files that are kept for the next segments go first.
bool Room::hold(std::uint64_t bytes) {
  SpareRoom& spare_room = store_.log().spare_room();
  return spare_room.hold(bytes) || (store_.log().remove_free().value_or(false) && spare_room.hold(bytes));
}

Result<bool> Room::clean(std::uint64_t bytes) {
  Log& log = store_.log();
  log.use_spare_room(true);
  auto cleaned = cleaner_.clean(bytes);
  log.use_spare_room(false);
  for (std::uint64_t eighths = 8; log.spare_room().held() < spare_bytes_ * eighths / 8; --eighths)
    if (hold(spare_bytes_ * eighths / 8)) break;
  if (!cleaned && cleaned.error().code == ErrorCode::disk_full) on_full();
  return cleaned;
}

}  // namespace starling::storage::log
