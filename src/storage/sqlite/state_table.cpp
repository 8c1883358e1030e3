#include "storage/sqlite/state_table.hpp"

#include <fmt/format.h>

#include <utility>

#include "base/byte_stream.hpp"
#include "storage/seal.hpp"

namespace starling::storage {

namespace {

Bytes encode_states(std::span<const Engine::StateRow> states) {
  std::size_t bytes_max = 0;
  for (const auto& [partition, bytes] : states) bytes_max += 2 * varint_bytes_max + bytes.size();
  ByteWriter out(bytes_max);
  for (const auto& [partition, bytes] : states) {
    out.varint(partition.value);
    out.sized_bytes(bytes);
  }
  return std::move(out).take();
}

/// Puts the states of an entry over those that are older. False for a damaged entry: it is not known
/// whose states it held.
bool decode_over(std::int64_t sequence, BytesView entry, std::map<PartitionId, Bytes>& states) {
  const auto bytes = unseal(entry, static_cast<std::uint64_t>(sequence));
  if (!bytes) return false;
  ByteReader in(*bytes);
  while (!in.finished() && !in.failed()) {
    const PartitionId partition{static_cast<std::uint16_t>(in.varint())};
    states[partition] = in.sized_bytes();
  }
  return !in.failed();
}

/// Creates and fills the spares, unless they are current. `spare_valid` has a row as long as they are.
Result<> create_spare(Database& database) {
  if (database.integer("SELECT count(*) FROM spare_valid").value_or(0) > 0) return {};
  std::string sql = "BEGIN IMMEDIATE; CREATE TABLE IF NOT EXISTS spare_valid (one INTEGER);";
  for (const auto& [table, key] : {std::pair("states", "partition"), std::pair("state_log", "sequence")})
    sql += fmt::format(
        "CREATE TABLE IF NOT EXISTS spare_{0} ({1} INTEGER PRIMARY KEY, bytes BLOB NOT NULL);"
        "CREATE TRIGGER IF NOT EXISTS {0}_insert AFTER INSERT ON {0} BEGIN DELETE FROM spare_valid; END;"
        "DELETE FROM spare_{0}; INSERT INTO spare_{0} SELECT * FROM {0};",
        table, key);
  auto created = database.execute(sql + "INSERT INTO spare_valid VALUES (1); COMMIT");
  if (!created) database.rollback();
  return created;
}

}  // namespace

Result<StateTable::Copy> StateTable::Copy::open(Database& database, const char* prefix) {
  Copy copy;
  const std::pair<Statement*, const char*> statements[] = {
      {&copy.load_table_, "SELECT partition, bytes FROM {}states"},
      {&copy.load_log_, "SELECT sequence, bytes FROM {}state_log ORDER BY sequence"},
      {&copy.save_table_, "INSERT OR REPLACE INTO {}states VALUES (?1, ?2)"},
      {&copy.append_log_, "INSERT INTO {}state_log VALUES (?1, ?2)"},
      {&copy.clear_log_, "DELETE FROM {}state_log"},
  };
  for (const auto& [statement, sql] : statements) {
    auto prepared = database.prepare(fmt::format(fmt::runtime(sql), prefix));
    if (!prepared) return std::unexpected(std::move(prepared.error()));
    *statement = *std::move(prepared);
  }
  return copy;
}

Result<StateTable> StateTable::open(Database& database) {
  StateTable table;
  auto main = Copy::open(database, "");
  if (!main) return std::unexpected(std::move(main.error()));
  table.main_ = *std::move(main);
  if (create_spare(database)) {
    auto spare = Copy::open(database, "spare_");
    if (!spare) return std::unexpected(std::move(spare.error()));
    table.spare_ = *std::move(spare);
  }
  // A salvage must still be able to open the file.
  const auto last = database.integer("SELECT ifnull(max(sequence), 0) FROM state_log");
  if (!last && (sqlite3_errcode(database.handle()) & 0xff) != SQLITE_CORRUPT) return std::unexpected(last.error());
  if (!last) table.damage_ = last.error();
  table.sequence_ = last.value_or(0);
  table.log_used_ = table.sequence_ != 0;
  return table;
}

Result<Engine::States> StateTable::load(const Database& database) {
  if (damage_) return std::unexpected(*damage_);
  return main_.load(database);
}

Result<Engine::States> StateTable::load_spare(const Database& database) {
  return spare_ ? spare_->load(database) : fail(ErrorCode::storage_failed, "the states have no second copy");
}

Result<bool> StateTable::Copy::load_log(const Database& database, States& states) {
  bool complete = true;
  int code = SQLITE_ROW;
  while ((code = load_log_.step()) == SQLITE_ROW)
    complete &= decode_over(load_log_.integer(0), load_log_.bytes(1), states);
  load_log_.reset();
  if (code != SQLITE_DONE) return std::unexpected(database.error(code));
  return complete;
}

Result<Engine::States> StateTable::Copy::load(const Database& database) {
  States states;
  int code = SQLITE_ROW;
  while ((code = load_table_.step()) == SQLITE_ROW)
    states.emplace(PartitionId{static_cast<std::uint16_t>(load_table_.integer(0))}, load_table_.bytes(1));
  load_table_.reset();
  if (code != SQLITE_DONE) return std::unexpected(database.error(code));
  const auto complete = load_log(database, states);
  if (!complete) return std::unexpected(complete.error());
  return Engine::States{.rows = {states.begin(), states.end()}, .complete = *complete};
}

Result<> StateTable::save(const Database& database, std::span<const Engine::StateRow> states) {
  if (damage_) return std::unexpected(*damage_);
  Bytes entry = encode_states(states);
  seal(entry, static_cast<std::uint64_t>(++sequence_));
  log_used_ = true;
  auto saved = main_.append(database, sequence_, entry);
  return saved && spare_ ? spare_->append(database, sequence_, entry) : saved;
}

Result<> StateTable::Copy::append(const Database& database, std::int64_t sequence, BytesView entry) {
  append_log_.bind(1, sequence);
  append_log_.bind(2, entry);
  return append_log_.run(database);
}

Result<> StateTable::fold(const Database& database) {
  auto folded = main_.fold(database);
  if (folded && spare_) folded = spare_->fold(database);
  if (folded) log_used_ = false;
  return folded;
}

Result<> StateTable::Copy::fold(const Database& database) {
  States states;
  const auto complete = load_log(database, states);
  if (!complete) return std::unexpected(complete.error());
  for (const auto& [partition, bytes] : states) {
    save_table_.bind(1, partition.value);
    save_table_.bind(2, bytes);
    if (auto saved = save_table_.run(database); !saved) return saved;
  }
  return clear_log_.run(database);
}

}  // namespace starling::storage
