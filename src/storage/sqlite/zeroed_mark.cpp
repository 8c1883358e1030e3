#include "storage/sqlite/zeroed_mark.hpp"

#include <fmt/format.h>

#include "storage/identity.hpp"

namespace starling::storage {
namespace {

std::string select_identity() {
  return fmt::format("SELECT bytes FROM records WHERE name = CAST('{}' AS BLOB)", identity_record);
}

}  // namespace

bool has_zeroed_mark(Database& database) {
  return database.integer(fmt::format("SELECT NOT EXISTS ({})", select_identity())) == 1 ||
         database.integer(fmt::format("SELECT identity = ({}) FROM zeroed", select_identity())) == 1;
}

Result<> set_zeroed_mark(Database& database) {
  return database.execute("CREATE TABLE IF NOT EXISTS zeroed (identity BLOB); DELETE FROM zeroed; INSERT INTO zeroed " +
                          select_identity());
}

Result<> clear_zeroed_mark(Database& database) {
  return database.integer("SELECT count(*) FROM zeroed").value_or(0) > 0 ? database.execute("DELETE FROM zeroed")
                                                                         : Result<>{};
}

}  // namespace starling::storage
