#include "storage/sqlite/commit_counter.hpp"

#include <fmt/format.h>

#include "base/byte_order.hpp"

namespace starling::storage {
namespace {

/// SQLite stores so large a count in eight bytes. They follow the tag, at the end of the table's only page.
constexpr std::int64_t first_count = std::int64_t{1} << 56;
constexpr BytesView counter_tag = "commit counter";
constexpr const char* find_counter_page = "SELECT total(rootpage) FROM sqlite_schema WHERE name = 'commits'";

/// Returns 0 if no checkpoint has written the page whole.
std::int64_t count_in_main_file(const Database& database, std::int64_t page) {
  sqlite3_file* file = nullptr;
  sqlite3_file_control(database.handle(), "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file));
  Bytes row(counter_tag.size() + sizeof(first_count), '\0');
  const std::int64_t offset = page * std::int64_t{page_bytes} - page_seal_bytes - std::ssize(row);
  const int code = file->pMethods->xRead(file, row.data(), static_cast<int>(row.size()), offset);
  if (code != SQLITE_OK || !row.starts_with(counter_tag)) return 0;
  return static_cast<std::int64_t>(from_big_endian(BytesView(row).substr(counter_tag.size())));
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
  } else if (const auto count = database.integer("SELECT count FROM commits")) {
    counter.is_mixed_ = *count == 0 || count_in_main_file(database, *page) > *count;
    if (counter.is_mixed_) written = database.execute("UPDATE commits SET count = 0");
    // Until that is stored, a checkpoint would remove the evidence.
    if (!written) sqlite3_db_config(database.handle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  }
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
  if (!is_mixed_) return {};
  return fail(ErrorCode::storage_failed,
              fmt::format("{} is damaged: its write-ahead log has lost commits", database.path().native()));
}

}  // namespace starling::storage
