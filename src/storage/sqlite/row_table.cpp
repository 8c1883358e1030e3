#include "storage/sqlite/row_table.hpp"

#include <utility>

#include "storage/outline.hpp"
#include "storage/sqlite/row_id.hpp"

namespace starling::storage {

Result<RowTable> RowTable::open(Database& database) {
  RowTable table;
  const std::pair<Statement*, const char*> statements[] = {
      {&table.get_, "SELECT row, key FROM rows WHERE token = ?1"},
      {&table.insert_, "INSERT OR IGNORE INTO rows VALUES (?1, ?2, ?3)"},
      {&table.insert_eight_,
       "INSERT OR IGNORE INTO rows VALUES "
       "(?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?)"},
      {&table.update_, "UPDATE rows SET row = ?3 WHERE token = ?1 AND key = ?2"},
      {&table.erase_, "DELETE FROM rows WHERE token = ?1 AND key = ?2"},
      {&table.erase_range_, "DELETE FROM rows WHERE token BETWEEN ?1 AND ?2"},
      {&table.scan_, "SELECT token, key, row FROM rows WHERE token BETWEEN ?1 AND ?2 ORDER BY token"},
      {&table.scan_beginning_,
       "SELECT token, key, CASE WHEN length(row) <= ?3 THEN row END, length(row) FROM rows "
       "WHERE token BETWEEN ?1 AND ?2 UNION ALL "
       "SELECT token, key, row, length(row) FROM rows_beside WHERE token BETWEEN ?1 AND ?2 ORDER BY token, key"},
      {&table.get_beside_, "SELECT row, key FROM rows_beside WHERE token = ?1 AND key = ?2"},
      {&table.insert_beside_, "INSERT INTO rows_beside VALUES (?1, ?2, ?3)"},
      {&table.update_beside_, "UPDATE rows_beside SET row = ?3 WHERE token = ?1 AND key = ?2"},
      {&table.erase_beside_, "DELETE FROM rows_beside WHERE token = ?1 AND key = ?2"},
      {&table.erase_range_beside_, "DELETE FROM rows_beside WHERE token BETWEEN ?1 AND ?2"},
      {&table.scan_both_,
       "SELECT token, key, row FROM rows WHERE token BETWEEN ?1 AND ?2 UNION ALL "
       "SELECT token, key, row FROM rows_beside WHERE token BETWEEN ?1 AND ?2 ORDER BY token, key"},
  };
  if (auto prepared = database.prepare_all(statements); !prepared) return std::unexpected(std::move(prepared.error()));
  const auto used = database.integer("SELECT EXISTS (SELECT 1 FROM rows_beside)");
  if (!used) return std::unexpected(used.error());
  table.beside_used_ = *used != 0;
  return table;
}

Result<bool> RowTable::get(const Database& database, const ring::Key& key, Bytes& row) {
  row.clear();
  get_.bind(1, to_row_id(key.token));
  int code = get_.step();
  bool found = code == SQLITE_ROW && get_.bytes(1) == key.bytes;
  if (found) row.assign(get_.bytes(0));
  get_.reset();
  if (!found && beside_used_ && (code == SQLITE_ROW || code == SQLITE_DONE)) {
    get_beside_.bind(1, to_row_id(key.token));
    get_beside_.bind(2, key.bytes);
    code = get_beside_.step();
    found = code == SQLITE_ROW;
    if (found) row.assign(get_beside_.bytes(0));
    get_beside_.reset();
  }
  if (code != SQLITE_ROW && code != SQLITE_DONE) return std::unexpected(database.error(code));
  return found;
}

Result<bool> RowTable::change(const Database& database, Statement& statement, const ring::Key& key, BytesView row) {
  statement.bind(1, to_row_id(key.token));
  statement.bind(2, key.bytes);
  if (!row.empty()) statement.bind(3, row);
  const int code = statement.step();
  statement.reset();
  if (code != SQLITE_DONE) return std::unexpected(database.error(code));
  return sqlite3_changes(database.handle()) != 0;
}

Result<> RowTable::insert(const Database& database, const ring::Key& key, BytesView row) {
  auto changed = change(database, insert_, key, row);
  if (changed && !*changed) {
    beside_used_ = true;
    changed = change(database, insert_beside_, key, row);
  }
  if (!changed) return std::unexpected(std::move(changed.error()));
  return {};
}

/// To begin a statement takes as long as a row of it: one for eight rows saves a fifth, and longer ones no more.
Result<> RowTable::insert_all(const Database& database, std::span<const Engine::NewRow> rows) {
  for (; rows.size() >= 8; rows = rows.subspan(8))
    if (auto inserted = insert_eight(database, rows.first<8>()); !inserted) return inserted;
  for (const auto& [key, row] : rows)
    if (auto inserted = insert(database, *key, row); !inserted) return inserted;
  return {};
}

Result<> RowTable::insert_eight(const Database& database, std::span<const Engine::NewRow, 8> rows) {
  int parameter = 0;
  for (const auto& [key, row] : rows) {
    insert_eight_.bind(++parameter, to_row_id(key->token));
    insert_eight_.bind(++parameter, key->bytes);
    insert_eight_.bind(++parameter, row);
  }
  const int code = insert_eight_.step();
  insert_eight_.reset();
  if (code != SQLITE_DONE) return std::unexpected(database.error(code));
  if (sqlite3_changes(database.handle()) == 8) return {};
  Bytes there;
  for (const auto& [key, row] : rows) {  // The token of one of them is another key's.
    const auto found = get(database, *key, there);
    if (!found) return std::unexpected(found.error());
    if (*found) continue;
    if (auto inserted = insert(database, *key, row); !inserted) return inserted;
  }
  return {};
}

Result<> RowTable::update(const Database& database, const ring::Key& key, BytesView row) {
  auto changed = change(database, update_, key, row);
  if (changed && !*changed) changed = change(database, update_beside_, key, row);
  if (!changed) return std::unexpected(std::move(changed.error()));
  return {};
}

Result<> RowTable::erase(const Database& database, const ring::Key& key) {
  auto changed = change(database, erase_, key, {});
  if (changed && !*changed) changed = change(database, erase_beside_, key, {});
  if (!changed) return std::unexpected(std::move(changed.error()));
  return {};
}

Result<> RowTable::erase_range(const Database& database, Token first, Token last) {
  for (Statement* erase : {&erase_range_, &erase_range_beside_}) {
    if (erase == &erase_range_beside_ && !beside_used_) break;
    erase->bind(1, to_row_id(first));
    erase->bind(2, to_row_id(last));
    if (auto erased = erase->run(database); !erased) return erased;
  }
  return {};
}

Result<> RowTable::scan(const Database& database, const ring::Key& after, Token last, const Engine::RowVisitor& visit) {
  return scan_with(beside_used_ ? scan_both_ : scan_, database, after, last, visit);
}

/// A large row stands on pages of its own, which SQLite reads only if it is asked for the row.
Result<> RowTable::scan_beginning(const Database& database, const RowFilter& filter, const ring::Key& after, Token last,
                                  const Engine::RowVisitor& visit) {
  scan_beginning_.bind(3, std::int64_t{small_row_bytes});
  Bytes large;
  Result<> read;
  auto scanned = scan_with(scan_beginning_, database, after, last, [&](Token token, BytesView key, BytesView row) {
    const auto size = static_cast<std::size_t>(scan_beginning_.integer(3));
    if (row.size() == size || !filter.wants(key, size)) return visit(token, key, row);
    read = read_large(database, token, key, filter.names_only, large);
    return read ? visit(token, key, large) : Engine::Visit::stop;
  });
  return read ? scanned : read;
}

/// The pages' checksums protect an outline. If none can be made, the full read shows why.
Result<> RowTable::read_large(const Database& database, Token token, BytesView key, bool names_only, Bytes& row) {
  sqlite3_blob* blob = nullptr;
  if (names_only) {
    const int opened = sqlite3_blob_open(database.handle(), "main", "rows", "row", to_row_id(token), 0, &blob);
    if (opened != SQLITE_OK) return std::unexpected(database.error(opened));
    const auto read_piece = [&](std::size_t offset, std::size_t size) {
      row.resize(size);
      const int code = sqlite3_blob_read(blob, row.data(), static_cast<int>(size), static_cast<int>(offset));
      return code == SQLITE_OK ? BytesView(row) : BytesView();
    };
    auto outline = outline_of(token, key, static_cast<std::size_t>(sqlite3_blob_bytes(blob)), read_piece);
    if (const int code = sqlite3_blob_close(blob); code != SQLITE_OK) return std::unexpected(database.error(code));
    if (outline) {
      row = *std::move(outline);
      return {};
    }
  }
  const auto found = get(database, {.bytes = Bytes(key), .token = token}, row);
  return found ? Result<>{} : std::unexpected(found.error());
}

Result<> RowTable::scan_with(Statement& statement, const Database& database, const ring::Key& after, Token last,
                             const Engine::RowVisitor& visit) {
  statement.bind(1, to_row_id(after.token));
  statement.bind(2, to_row_id(last));
  int code = SQLITE_ROW;
  while ((code = statement.step()) == SQLITE_ROW) {
    const Token token = to_token(statement.integer(0));
    const BytesView key = statement.bytes(1);
    if (token == after.token && key <= after.bytes) continue;
    if (visit(token, key, statement.bytes(2)) == Engine::Visit::stop) break;
  }
  statement.reset();
  if (code != SQLITE_ROW && code != SQLITE_DONE) return std::unexpected(database.error(code));
  return {};
}

}  // namespace starling::storage
