#include "storage/log/free_space.hpp"

#include <algorithm>
#include <utility>

namespace starling::storage::log {

namespace {

/// Bytes scanned per step when idle, and on a full disk. Reads wait for each step.
constexpr std::uint64_t idle_step_bytes = 128 * 1024;
constexpr std::uint64_t full_step_bytes = 1024 * 1024;
/// Bytes scanned per byte written. Garbage below 1 / `scan_ratio_max` of the log is not worth compacting.
constexpr std::uint64_t scan_ratio_min = 4;
constexpr std::uint64_t scan_ratio_max = 64;

std::uint64_t saturating_sub(std::uint64_t from, std::uint64_t amount) { return from - std::min(from, amount); }

bool is_disk_full(const Result<>& result) { return !result && result.error().code == ErrorCode::disk_full; }

}  // namespace

FreeSpace::FreeSpace(Store& store, std::uint64_t segment_bytes, std::uint64_t reserve_bytes)
    : store_(store), compactor_(store), segment_bytes_(segment_bytes), reserve_bytes_(reserve_bytes) {
  if (reserve_bytes_ != 0 && !(hold(reserve_bytes_ * 5 / 4) && hold(reserve_bytes_))) on_full();
  measure();
}

// --- Transactions -----------------------------------------------------------------------------

Result<> FreeSpace::may_grow() {
  store_.log().use_reserve(false);
  if (!full_) return {};
  return std::exchange(check_due_, false) ? check() : refusal();
}

Result<> FreeSpace::use_reserve() {
  if (reserve_bytes_ == 0) return refusal();
  on_full();
  check_due_ = true;  // the node looks for free space only after a refusal, and it sees none here
  store_.log().use_reserve(true);
  return {};
}

FreeSpace::Space FreeSpace::space() {
  Log& log = store_.log();
  return {log.reserve().held() + log.recycled_bytes() + log.disk_space().free_bytes, store_.live_bytes()};
}

bool FreeSpace::is_reserve_low() { return space().available < reserve_bytes_ * 3 / 8; }

Result<> FreeSpace::begin() {
  auto begun = store_.begin();
  if (!is_disk_full(begun)) return begun;
  on_full();
  return refusal();
}

Result<> FreeSpace::commit() {
  const std::uint64_t before = store_.log().bytes();
  auto done = store_.commit();
  if (done) written_ += store_.log().bytes() - before;
  if (is_disk_full(done)) on_full();
  return done;
}

// --- Pacing -----------------------------------------------------------------------------------

Result<> FreeSpace::maintain(Engine::Pace pace) {
  Log& log = store_.log();
  if (pace == Engine::Pace::idle || log.written() - measured_at_ > segment_bytes_ / 4) measure();
  const std::uint64_t written = std::exchange(written_, 0);
  auto done = full_ ? restore_reserve(written) : keep_up(written, pace);
  if (done && full_) done = reclaim();
  return is_disk_full(done) ? Result<>{} : done;  // The next write reports a full disk.
}

void FreeSpace::measure() {
  Log& log = store_.log();
  const DiskSpace disk = log.disk_space();
  const std::uint64_t usable = log.recycled_bytes() + (disk.out_of_inodes ? 0 : disk.free_bytes);
  capacity_ = saturating_sub(log.bytes() + usable + log.reserve().held(), reserve_bytes_);
  measured_at_ = log.written();
}

std::uint64_t FreeSpace::free_bytes() const { return saturating_sub(capacity_, store_.log().bytes()); }

/// Returns the free space that remains when the oldest segment has been copied but not yet removed.
std::uint64_t FreeSpace::headroom() const { return saturating_sub(free_bytes() + compactor_.passed(), segment_bytes_); }

/// Allows half the live data, but no more than the headroom.
std::uint64_t FreeSpace::garbage_allowed() const {
  const std::uint64_t live = store_.live_bytes();
  return std::clamp(headroom(), live / scan_ratio_max + segment_bytes_, live / 2 + 2 * segment_bytes_);
}

/// Compacts in proportion to the writes. All garbage may be in the newest segments, so the ratio is high enough to scan
/// the whole log before the writes use up the headroom.
Result<> FreeSpace::keep_up(std::uint64_t written, Engine::Pace pace) {
  const bool is_idle = pace == Engine::Pace::idle;
  if (garbage() <= garbage_allowed() + (is_idle ? 0 : compactor_.passed())) return {};
  const std::uint64_t ratio = std::clamp(store_.log().bytes() / (headroom() + 1), scan_ratio_min, scan_ratio_max);
  return compact(std::max(ratio * written, is_idle ? std::min(segment_bytes_, idle_step_bytes) : 0));
}

Result<> FreeSpace::compact(std::uint64_t bytes) {
  check_due_ = true;
  if (full_ && stuck_at_ == space()) return refusal();
  stuck_at_.reset();
  Log& log = store_.log();
  log.use_reserve(true);
  // Compaction writes before it frees. Without the reserve, a full disk could never become less full.
  const auto compacted = compactor_.compact(bytes, !full_ && headroom() > 8 * segment_bytes_);
  refill_reserve();
  progressed_ = compacted.value_or(false);
  if (compacted) return {};
  if (compacted.error().code == ErrorCode::disk_full) {
    on_full();
    stuck_at_ = space();
  }
  return std::unexpected(compacted.error());
}

std::uint64_t FreeSpace::left_of_oldest() const {
  const Log& log = store_.log();
  return std::max<std::uint64_t>(log.end_of(log.oldest()) - head_bytes - compactor_.passed(), 1);
}

Result<> FreeSpace::seal() {
  store_.log().use_reserve(true);
  auto sealed = store_.log().seal();
  refill_reserve();
  return sealed;
}

void FreeSpace::refill_reserve() {
  Log& log = store_.log();
  log.use_reserve(false);
  if (log.reserve().held() < reserve_bytes_ && !hold(reserve_bytes_)) log.reserve().refill(reserve_bytes_);
}

// --- A full disk ------------------------------------------------------------------------------

void FreeSpace::on_full() {
  if (reserve_bytes_ == 0 || std::exchange(full_, true)) return;
  check_due_ = true;
  pass_end_ = 0;
  stuck_at_.reset();
}

std::unexpected<Error> FreeSpace::refusal() const {
  return fail(ErrorCode::disk_full, store_.log().disk_space().out_of_inodes
                                        ? "the disk has no free inodes: remove unused files from its file system"
                                        : "the disk is full");
}

Result<> FreeSpace::check() {
  if (!full_) return {};
  auto resumed = resume_writes();
  if (!is_disk_full(resumed)) return resumed;
  if (auto reclaimed = reclaim(); !reclaimed) return reclaimed;
  return progressed_ ? resume_writes() : resumed;
}

/// Admits ordinary writes again if the reserve is whole, a quarter of it is free besides, and a segment can be created.
Result<> FreeSpace::resume_writes() {
  if (!hold(reserve_bytes_ * 5 / 4)) return refusal();
  hold(reserve_bytes_);
  store_.log().use_reserve(false);
  if (auto ready = store_.log().prepare(); !ready) return is_disk_full(ready) ? refusal() : ready;
  full_ = false;
  measure();
  return {};
}

/// Runs a step of a pass over the whole log, or starts a pass if there is enough garbage. A pass leaves almost none, so
/// a disk that is still full then stays idle until keys are deleted.
Result<> FreeSpace::reclaim() {
  const Log& log = store_.log();
  if (garbage() >= compactor_.passed() + std::max(log.bytes() / scan_ratio_max, segment_bytes_) && !is_in_pass())
    pass_end_ = log.newest();
  progressed_ = false;
  for (std::uint64_t left = full_step_bytes; left > 0 && is_in_pass();) {
    const std::uint64_t bytes = std::min(left, left_of_oldest());
    if (auto done = compact(bytes); !done || !progressed_) return done;
    left -= bytes;
  }
  return {};
}

/// Compacts a segment if deletes have used the reserve. Once they have used a quarter, compacts enough to scan the
/// whole log before they use another: compaction itself needs the remaining half.
Result<> FreeSpace::restore_reserve(std::uint64_t written) {
  Log& log = store_.log();
  if (log.reserve().held() >= reserve_bytes_) return {};
  const std::uint64_t quarter = reserve_bytes_ / 4;
  std::uint64_t left = std::min(written, quarter) * (log.bytes() / quarter);
  do {
    if (auto done = compact(segment_bytes_); !done || !progressed_) return done;
    left = saturating_sub(left, segment_bytes_);
  } while (left > 0 && log.reserve().held() < 3 * quarter);
  return {};
}

/// Resizes the reserve, deleting recycled segment files if it needs their space.
bool FreeSpace::hold(std::uint64_t bytes) {
  Reserve& reserve = store_.log().reserve();
  return reserve.hold(bytes) || (store_.log().remove_free().value_or(false) && reserve.hold(bytes));
}

}  // namespace starling::storage::log
