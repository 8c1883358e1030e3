#include "storage/sqlite/wal.hpp"

#include <sqlite3.h>

#include <utility>

#include "base/ensure.hpp"

namespace starling::storage {

namespace {

/// The writer checkpoints this many pages itself, in a few milliseconds.
constexpr std::uint64_t last_pages_max = 256;
/// The writer waits for a background pass once the WAL has grown by this factor during the pass.
constexpr double wal_growth_max = 4.5;

}  // namespace

Wal::Wal(Database& database, StateTable& states, CommitCounter& counter, const SqliteOptions& options)
    : database_(database), states_(states), counter_(counter), begin_pages_(options.checkpoint_bytes / page_bytes) {
  sqlite3_wal_hook(database_.handle(), on_commit, this);
}

Wal::~Wal() { sqlite3_wal_hook(database_.handle(), nullptr, nullptr); }

Result<> Wal::open(const SqliteOptions& options) {
  if (!options.checkpoints_beside) return {};
  auto beside = Checkpointer::open(database_, options);
  if (!beside) return std::unexpected(std::move(beside.error()));
  beside_ = *std::move(beside);
  return {};
}

int Wal::on_commit(void* self, sqlite3*, const char*, int pages) {
  static_cast<Wal*>(self)->pages_ = static_cast<std::uint64_t>(pages);
  static_cast<Wal*>(self)->committed_ = true;
  return SQLITE_OK;
}

Result<> Wal::maintain(Engine::Pace pace) {
  const bool idle = pace == Engine::Pace::idle;
  if (beside_ && !idle) return checkpoint_in_background();
  if (idle && (pages_ > 0 || untruncated_)) return empty();
  if (pages_ <= begin_pages_) return {};
  auto folded = fold_states();
  return folded ? checkpoint(SQLITE_CHECKPOINT_PASSIVE) : folded;
}

Result<> Wal::empty() {
  if (auto ended = end_pass(); !ended) return ended;
  auto folded = fold_states();
  return folded ? checkpoint(SQLITE_CHECKPOINT_TRUNCATE) : folded;
}

/// Waits for the background pass. Ignores a full disk: the next pass continues the work.
Result<> Wal::end_pass() {
  if (!beside_ || !beside_->begun()) return {};
  auto ended = beside_->end();
  if (ended || ended.error().code == ErrorCode::disk_full) return {};
  return std::unexpected(std::move(ended.error()));
}

/// Runs background passes until few pages remain. SQLite resets only a fully checkpointed WAL, so the last pass blocks
/// the writer.
Result<> Wal::checkpoint_in_background() {
  if (!beside_->begun()) {
    if (pages_ <= begin_pages_) return {};
    auto folded = fold_states();
    if (folded) beside_->begin();
    return folded;
  }
  const bool too_long = static_cast<double>(pages_) > wal_growth_max * static_cast<double>(begin_pages_);
  if (beside_->running() && !too_long) return {};
  const auto done = beside_->end();
  if (!done) return std::unexpected(done.error());
  if (pages_ < done->in_log) {  // SQLite has reset the WAL.
    ++checkpoints_;
  } else if (too_long || pages_ - done->moved <= last_pages_max) {
    return checkpoint(SQLITE_CHECKPOINT_PASSIVE);
  } else {
    beside_->begin();
  }
  return {};
}

/// Does nothing before the first commit, because boot() must still see damaged states.
Result<> Wal::fold_states() {
  if (!states_.log_used() || !committed_) return {};
  auto done = database_.execute("BEGIN IMMEDIATE");
  if (done) done = states_.fold(database_);
  if (done) done = counter_.raise(database_);
  if (done) done = database_.execute("COMMIT");
  if (!done) database_.rollback();
  return done;
}

Result<> Wal::checkpoint(int mode) {
  const auto done = database_.checkpoint(mode);
  if (!done) return std::unexpected(done.error());
  ensure(done->in_log == done->moved, "a reader was left open");
  pages_ = 0;
  untruncated_ = mode != SQLITE_CHECKPOINT_TRUNCATE;
  ++checkpoints_;
  return {};
}

}  // namespace starling::storage
