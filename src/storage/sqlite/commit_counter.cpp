#include "storage/sqlite/commit_counter.hpp"

#include <fmt/format.h>

#include <utility>

#include "base/byte_order.hpp"
#include "format/key.hpp"
#include "storage/sqlite/wal_frames.hpp"

namespace starling::storage {
namespace {

/// SQLite stores so large a count in eight bytes. They follow the tag, at the end of the table's only page.
constexpr std::int64_t first_count = std::int64_t{1} << 56;
constexpr BytesView counter_tag = "commit counter";
constexpr const char* find_counter_page = "SELECT total(rootpage) FROM sqlite_schema WHERE name = 'commits'";

/// Returns 0 if no checkpoint has written the page whole, and nothing if it cannot be read.
std::optional<std::int64_t> count_in_main_file(const Database& database, std::int64_t page) {
  sqlite3_file* file = nullptr;
  sqlite3_file_control(database.handle(), "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file));
  Bytes row(counter_tag.size() + sizeof(first_count), '\0');
  const std::int64_t offset = page * std::int64_t{page_bytes} - page_seal_bytes - std::ssize(row);
  const int code = file->pMethods->xRead(file, row.data(), static_cast<int>(row.size()), offset);
  if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ && code != SQLITE_CORRUPT) return std::nullopt;
  if (code != SQLITE_OK || !row.starts_with(counter_tag)) return 0;
  return static_cast<std::int64_t>(from_big_endian(BytesView(row).substr(counter_tag.size())));
}

/// Returns whether the WAL has the remains of a further commit that may have held a vote. Either of two pages tells.
bool has_unreplayed_vote(const Database& database) {
  const Bytes atomic_key = ring::join_names(ring::reserved_bucket, ring::atomic_prefix);
  const Bytes atomic_item = ring::join_names(ring::reserved_bucket, ring::atomic_item_prefix);
  return has_damaged_commit(database, [&](BytesView page) {
    const BytesView row = page.substr(page.size() - page_seal_bytes - counter_tag.size() - sizeof(first_count));
    if (row.starts_with(counter_tag)) return row[counter_tag.size() + sizeof(first_count) - 1] % 2 != 0;
    return page.contains(atomic_key) || page.contains(atomic_item);
  });
}

}  // namespace

Result<CommitCounter> CommitCounter::open(Database& database) {
  CommitCounter counter;
  const auto page = database.integer(find_counter_page);
  if (!page) return std::unexpected(page.error());
  Result<> written;
  if (*page == 0) {
    written = database.execute(
        fmt::format("CREATE TABLE commits AS SELECT '{}' AS tag, {} AS count", counter_tag, first_count));
  } else {
    const auto count = database.integer("SELECT count FROM commits");
    const auto checkpointed = count_in_main_file(database, *page);
    if (!count || !checkpointed) {
      counter.damage_ = "its commit counter cannot be read";
      return counter;
    }
    counter.may_have_lost_vote_ = has_unreplayed_vote(database);
    if (*count == 0 || *checkpointed > *count) {
      counter.damage_ = "its write-ahead log has lost commits";
      counter.has_lost_commits_ = true;
      written = database.execute("UPDATE commits SET count = 0");
    }
  }
  database.checkpoint_on_close(counter.damage_.empty() || written);
  if (!written) {
    if (database.was_full() || (sqlite3_errcode(database.handle()) & 0xff) == SQLITE_CORRUPT) return counter;
    return std::unexpected(written.error());
  }
  auto raise = database.prepare("UPDATE commits SET count = (count | 1) + 1 + ?1 WHERE count != 0");
  if (!raise) return std::unexpected(raise.error());
  counter.raise_ = *std::move(raise);
  return counter;
}

Result<> CommitCounter::raise(const Database& database) {
  if (!raise_ || sqlite3_total_changes64(database.handle()) == changes_) return {};
  raise_->bind(1, std::int64_t{std::exchange(has_vote_, false) ? 1 : 0});
  auto raised = raise_->run(database);
  changes_ = sqlite3_total_changes64(database.handle());
  return raised;
}

Result<> CommitCounter::check(const Database& database) const {
  if (damage_.empty()) return {};
  return fail(ErrorCode::storage_failed, fmt::format("{} is damaged: {}", database.path().native(), damage_));
}

}  // namespace starling::storage
