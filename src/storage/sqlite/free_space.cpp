#include "storage/sqlite/free_space.hpp"

#include <sqlite3.h>

#include <utility>

namespace starling::storage {

namespace {
/// A delete may need a page or two before it frees any.
constexpr std::uint64_t least_growth = 16 * page_bytes;
}  // namespace

FreeSpace::FreeSpace(Database& database, Wal& log, const SqliteOptions& options)
    : database_(database), log_(log), unit_(options.reserve_bytes) {
  if (unit_ == 0) return;
  reserve_ = open_sqlite_reserve(options.directory / (options.file + "-reserve"), options.vfs);
  const std::pair<Statement*, const char*> statements[] = {{&count_pages_, "PRAGMA page_count"},
                                                           {&count_free_pages_, "PRAGMA freelist_count"}};
  const bool prepared = database_.prepare_all(statements).has_value();
  const bool held = reserve_->held() >= 2 * unit_ || (reserve_->hold(3 * unit_) && reserve_->hold(2 * unit_));
  if (!prepared || !held) on_full();
}

// --- Transactions -----------------------------------------------------------------------------

Result<> FreeSpace::may_grow() {
  on_reserve_ = false;
  if (!full_) return {};
  return std::exchange(check_due_, false) ? check() : std::unexpected(full());
}

Result<> FreeSpace::use_reserve() {
  if (!reserve_) return std::unexpected(full());
  on_full();
  if (bytes_max_ == 0)
    if (auto done = empty_log(); !done && done.error().code != ErrorCode::disk_full) return done;
  on_reserve_ = true;
  reserve_->hold(0);
  return {};
}

Result<> FreeSpace::cover_growth() {
  if (!reserve_) return {};
  const std::uint64_t size = database_bytes();
  if (on_reserve_) return size <= bytes_max_ ? Result<>{} : std::unexpected(full());
  const std::uint64_t in_file = file_bytes();
  if (size <= in_file || reserve_->held() >= size - in_file + unit_) return {};
  if (reserve_->hold(size - in_file + 3 * unit_) || reserve_->hold(size - in_file + unit_)) return {};
  on_full();
  return std::unexpected(full());
}

void FreeSpace::on_full() {
  if (!reserve_ || std::exchange(full_, true)) return;
  bytes_max_ = 0;
  check_due_ = true;
}

// --- Between transactions ---------------------------------------------------------------------

/// Requires space for only a short WAL if the database has free pages.
Result<> FreeSpace::check() {
  if (!full_) return {};
  if (auto emptied = empty_log(); !emptied) return emptied;
  const bool has_free_pages = free_bytes() >= unit_;
  if (!reserve_->hold(has_free_pages ? unit_ * 5 / 8 : unit_ * 3)) return std::unexpected(full());
  tight_ = !reserve_->hold(8 * unit_);
  reserve_->hold(has_free_pages && tight_ ? unit_ / 2 : unit_ * 2);
  full_ = false;
  return {};
}

Result<> FreeSpace::maintain(Engine::Pace pace) {
  const std::uint64_t log_bytes_max = pace == Engine::Pace::idle ? 0 : unit_ / 8;
  const bool was_full = full_;
  if (!full_ && !(tight_ && log_.bytes() > log_bytes_max)) {
    auto moved = log_.maintain(pace);
    if (moved || !reserve_ || moved.error().code != ErrorCode::disk_full) return moved;
  } else if (log_.bytes() <= log_bytes_max) {
    reserve_->refill(unit_);  // or another program takes the space that the last transaction has left
    return {};
  }
  on_full();
  auto emptied = empty_log();
  check_due_ = true;
  if (emptied && !was_full) (void)check();  // The next write reports the result.
  return emptied;
}

/// Releases the reserve, checkpoints the WAL, and reserves up to one unit again. The database may grow into the last
/// quarter of that unit.
Result<> FreeSpace::empty_log() {
  reserve_->hold(0);
  auto done = log_.empty();
  reserve_->refill(unit_);
  const std::uint64_t kept = unit_ * 3 / 4;
  if (bytes_max_ != 0) return done;
  bytes_max_ = database_bytes() + least_growth + (reserve_->held() > kept ? reserve_->held() - kept : 0);
  return done;
}

std::uint64_t FreeSpace::pages(Statement& count) {
  const std::uint64_t pages = count.step() == SQLITE_ROW ? static_cast<std::uint64_t>(count.integer(0)) : 0;
  count.reset();
  return pages * page_bytes;
}

std::uint64_t FreeSpace::file_bytes() {
  sqlite3_file* file = nullptr;
  sqlite3_int64 bytes = 0;
  sqlite3_file_control(database_.handle(), "main", SQLITE_FCNTL_FILE_POINTER, &file);
  if (file == nullptr || file->pMethods->xFileSize(file, &bytes) != SQLITE_OK) return 0;
  return static_cast<std::uint64_t>(bytes);
}

}  // namespace starling::storage
