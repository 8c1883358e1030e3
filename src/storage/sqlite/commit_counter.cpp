#include "storage/sqlite/commit_counter.hpp"

#include <fmt/format.h>

#include <utility>

#include "base/byte_order.hpp"
#include "format/key.hpp"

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

/// Looks for frames beyond the commit with this count. A process that was killed leaves no frame that ends a commit.
bool has_unreplayed_vote(const Database& database, std::int64_t count) {
  constexpr std::size_t wal_header_bytes = 32, frame_header_bytes = 24;
  sqlite3_file* wal = nullptr;
  sqlite3_file_control(database.handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER, static_cast<void*>(&wal));
  const auto read = [&](Bytes& bytes, std::int64_t offset) {
    return wal != nullptr && wal->pMethods != nullptr &&
           wal->pMethods->xRead(wal, bytes.data(), static_cast<int>(bytes.size()), offset) == SQLITE_OK;
  };
  Bytes header(wal_header_bytes, '\0'), frame(frame_header_bytes + page_bytes, '\0');
  if (!read(header, 0)) return false;
  const Bytes atomic_key = ring::join_names(ring::reserved_bucket, ring::atomic_prefix);
  const Bytes atomic_item = ring::join_names(ring::reserved_bucket, ring::atomic_item_prefix);
  bool has_vote = false;
  bool is_replayed = false;
  for (std::int64_t offset = wal_header_bytes; read(frame, offset); offset += std::ssize(frame)) {
    if (frame.compare(8, 8, header, 16, 8) != 0) continue;  // the salt of an earlier WAL
    const BytesView row = BytesView(frame).substr(frame.size() - page_seal_bytes - counter_tag.size() - sizeof count);
    if (row.starts_with(counter_tag))
      is_replayed = std::cmp_less_equal(from_big_endian(row.substr(counter_tag.size(), sizeof count)), count);
    has_vote |= frame.contains(atomic_key) || frame.contains(atomic_item);
    if (const bool ends_commit = frame.compare(4, 4, "\0\0\0\0", 4) != 0; !ends_commit) continue;
    if (has_vote && !is_replayed) return true;
    has_vote = false;
  }
  return false;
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
    counter.may_have_lost_vote_ = has_unreplayed_vote(database, *count);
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
  auto raise = database.prepare("UPDATE commits SET count = count + 1 WHERE count != 0");
  if (!raise) return std::unexpected(raise.error());
  counter.raise_ = *std::move(raise);
  return counter;
}

Result<> CommitCounter::raise(const Database& database) {
  if (!raise_ || sqlite3_total_changes64(database.handle()) == changes_) return {};
  auto raised = raise_->run(database);
  changes_ = sqlite3_total_changes64(database.handle());
  return raised;
}

Result<> CommitCounter::check(const Database& database) const {
  if (damage_.empty()) return {};
  return fail(ErrorCode::storage_failed, fmt::format("{} is damaged: {}", database.path().native(), damage_));
}

}  // namespace starling::storage
