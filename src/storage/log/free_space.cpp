#include "storage/log/free_space.hpp"

#include <algorithm>
#include <utility>

namespace starling::storage::log {

namespace {

/// A log that takes no writes may serve reads, and these wait for each step of the cleaner.
constexpr std::uint64_t idle_step_bytes = 128 * 1024;

std::unexpected<Error> full() { return fail(ErrorCode::disk_full, "the disk is full"); }

}  // namespace

FreeSpace::FreeSpace(Store& store, std::uint64_t segment_bytes, std::uint64_t spare_bytes)
    : store_(store), cleaner_(store), segment_bytes_(segment_bytes), spare_bytes_(spare_bytes) {
  if (spare_bytes_ != 0 && !(hold(spare_bytes_ * 5 / 4) && hold(spare_bytes_))) on_full();
}

// --- Transactions -----------------------------------------------------------------------------

Result<> FreeSpace::may_grow() {
  store_.log().use_reserve(false);
  if (!full_) return {};
  return std::exchange(check_due_, false) ? check() : full();
}

Result<> FreeSpace::use_reserve() {
  if (spare_bytes_ == 0) return full();
  on_full();
  store_.log().use_reserve(true);
  return {};
}

Result<> FreeSpace::begin() {
  auto begun = store_.begin();
  if (!begun && begun.error().code == ErrorCode::disk_full) on_full();
  return begun;
}

Result<> FreeSpace::commit() {
  const std::uint64_t before = store_.log().bytes();
  auto done = store_.commit();
  if (done) written_ += store_.log().bytes() - before;
  if (!done && done.error().code == ErrorCode::disk_full) on_full();
  return done;
}

void FreeSpace::on_full() {
  if (spare_bytes_ == 0 || std::exchange(full_, true)) return;
  check_due_ = true;
}

// --- Between transactions ---------------------------------------------------------------------

/// Where an eighth of the log can go it is cleaned until there is room, or next to nothing can go: then the answer
/// stays the same until something is deleted, also after a start.
Result<> FreeSpace::check() {
  if (!full_) return {};
  const Log& log = store_.log();
  bool has_room = hold(spare_bytes_ * 5 / 4);
  if (!has_room && garbage() < log.bytes() / 8) return full();
  for (std::uint64_t left = log.bytes(); !has_room; left -= std::min(left, segment_bytes_)) {
    if (left == 0 || garbage() < log.bytes() / 16) return full();
    const auto cleaned = compact(segment_bytes_);
    if (!cleaned) return std::unexpected(cleaned.error());
    if (!*cleaned) return full();
    has_room = hold(spare_bytes_ * 5 / 4);
  }
  hold(spare_bytes_);
  full_ = false;
  return {};
}

/// To write less than is gone through keeps the log at its length.
Result<> FreeSpace::maintain(Engine::Pace pace) {
  const bool is_short_of_room = full_ && store_.log().reserve().held() < spare_bytes_;
  std::uint64_t bytes = 4 * std::exchange(written_, 0);
  if (pace == Engine::Pace::idle) bytes = std::max(bytes, std::min(segment_bytes_, idle_step_bytes));
  if (is_short_of_room) bytes = std::max(bytes, segment_bytes_);
  const bool is_due = pace == Engine::Pace::idle || full_ ? too_long() : is_behind();
  if (!is_short_of_room && !is_due) return {};
  const auto cleaned = compact(bytes);
  has_cleaned_ = cleaned.value_or(false);
  check_due_ = true;
  // A full disk is told to the next write; a start goes on.
  if (cleaned || cleaned.error().code == ErrorCode::disk_full) return {};
  return std::unexpected(cleaned.error());
}

/// Files that are kept for the next segments go first.
bool FreeSpace::hold(std::uint64_t bytes) {
  Reserve& reserve = store_.log().reserve();
  return reserve.hold(bytes) || (store_.log().remove_free().value_or(false) && reserve.hold(bytes));
}

Result<bool> FreeSpace::compact(std::uint64_t bytes) {
  Log& log = store_.log();
  log.use_reserve(true);
  auto cleaned = cleaner_.compact(bytes);
  log.use_reserve(false);
  for (std::uint64_t eighths = 8; log.reserve().held() < spare_bytes_ * eighths / 8; --eighths)
    if (hold(spare_bytes_ * eighths / 8)) break;
  if (!cleaned && cleaned.error().code == ErrorCode::disk_full) on_full();
  return cleaned;
}

}  // namespace starling::storage::log
