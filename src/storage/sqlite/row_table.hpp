#pragma once

#include <cstdint>
#include <span>

#include "storage/engine.hpp"
#include "storage/sqlite/database.hpp"

namespace starling::storage {

/// Rows by (token, key). The token alone is SQLite's row id: its leaves are found by comparing bare
/// integers and overwritten in place, a fifth cheaper than a composite key. The few keys whose
/// token another key already holds stand in a second table beside, which is not even looked at
/// while it is empty.
///
/// SQLite's integers are signed: the top bit is flipped, so that its order is the tokens' order.
class RowTable {
 public:
  static Result<RowTable> open(Database& database);

  Result<bool> get(const Database& database, const ring::Key& key, Bytes& row);
  Result<> insert(const Database& database, const ring::Key& key, BytesView row);
  Result<> insert_all(const Database& database, std::span<const Engine::NewRow> rows);
  Result<> update(const Database& database, const ring::Key& key, BytesView row);
  Result<> erase(const Database& database, const ring::Key& key);
  Result<> erase_range(const Database& database, Token first, Token last);
  Result<> scan(const Database& database, const ring::Key& after, Token last, const Engine::RowVisitor& visit);
  Result<> scan_beginning(const Database& database, const RowFilter& filter, const ring::Key& after, Token last,
                          const Engine::RowVisitor& visit);

 private:
  /// Runs a change in the main table, and where it met no row there, in the one beside.
  Result<bool> change(const Database& database, Statement& statement, const ring::Key& key, BytesView row);

  /// With a statement of three columns whose first parameters are the first and the last token.
  static Result<> scan_with(Statement& statement, const Database& database, const ring::Key& after, Token last,
                            const Engine::RowVisitor& visit);
  /// Reads a large row of the main table, or only its outline.
  Result<> read_large(const Database& database, Token token, BytesView key, bool names_only, Bytes& row);
  Result<> insert_eight(const Database& database, std::span<const Engine::NewRow, 8> rows);

  Statement get_, insert_, insert_eight_, update_, erase_, erase_range_, scan_, scan_beginning_;
  Statement get_beside_, insert_beside_, update_beside_, erase_beside_, erase_range_beside_, scan_both_;
  bool beside_used_{};
};

}  // namespace starling::storage
