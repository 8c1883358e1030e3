#pragma once

#include <optional>

#include "storage/sqlite/database.hpp"
#include "storage/sqlite/row_table.hpp"

namespace starling::storage {

/// The name index: the keys of all items, in the table `items`. The first item creates it, so that other files stay as
/// older releases know them.
class ItemTable {
 public:
  /// Both ignore the keys of other kinds.
  Result<> insert(Database& database, BytesView key);
  Result<> erase(Database& database, BytesView key);
  /// See Engine::scan_items().
  Result<> scan(Database& database, RowTable& rows, const ring::ItemRange& range, RowFilter filter,
                const Engine::RowVisitor& visit);
  /// Forgets the table, which the transaction may have created.
  void on_rollback() { statements_.reset(); }

 private:
  struct Statements {
    Statement insert, erase, forwards, backwards;
  };
  /// Prepares the statements if the table exists.
  Result<> prepare(Database& database);
  Result<> change(Database& database, Statement Statements::*statement, BytesView key);

  std::optional<Statements> statements_;
};

}  // namespace starling::storage
