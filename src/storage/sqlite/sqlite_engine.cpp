#include "storage/sqlite/sqlite_engine.hpp"

#include <fmt/format.h>

#include <sqlite3.h>
#include <algorithm>
#include <optional>
#include <utility>

#include "base/ensure.hpp"
#include "storage/identity.hpp"
#include "storage/records.hpp"
#include "storage/sqlite/bucket_table.hpp"
#include "storage/sqlite/commit_counter.hpp"
#include "storage/sqlite/database.hpp"
#include "storage/sqlite/free_space.hpp"
#include "storage/sqlite/hint_table.hpp"
#include "storage/sqlite/item_table.hpp"
#include "storage/sqlite/row_table.hpp"
#include "storage/sqlite/state_table.hpp"
#include "storage/sqlite/wal.hpp"
#include "storage/sqlite/zeroed_mark.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {

struct SqliteEngine::State {
  Database database;
  RowTable rows;
  StateTable states;
  HintTable hints;
  CommitCounter counter;
  ItemTable items;
  Statement begin, commit, load_records, load_records_backwards, save_record, erase_record;
  std::uint64_t commits{};
  bool is_zeroed{};               ///< see zeroed_mark.hpp
  std::uint64_t zeroing_left{};  ///< bytes that the present transaction may still zero, if it is on the reserve
  std::optional<Wal> log;
  std::optional<FreeSpace> space;
  std::optional<BucketTable> buckets;
  /// The row that was read last, unless anything has changed since. A write usually replaces it next.
  ring::Key read_key;
  std::optional<RowTotals> read_totals;
  std::size_t read_bytes{};

  Result<bool> get(const ring::Key& key, Bytes& row) {
    auto found = rows.get(database, key, row);
    read_key = key;
    read_bytes = row.size();
    read_totals = found && *found ? std::optional(RowTotals::of(key.bytes, row)) : std::nullopt;
    return found;
  }

  /// Zeroing a row takes its size in the WAL. If the reserve cannot hold that, freeing space comes first, and the file
  /// needs a rewrite before it can be erased.
  Result<> note_freeing(std::uint64_t bytes) {
    if (!space->on_reserve()) return {};
    zeroing_left -= std::min(zeroing_left, bytes);
    if (zeroing_left > 0) return {};
    is_zeroed = false;
    return clear_zeroed_mark(database).and_then([&] { return database.execute("PRAGMA secure_delete = FAST"); });
  }

  Result<> begin_zeroing() {
    const auto zeroes = is_zeroed ? Result<>{} : database.execute("PRAGMA secure_delete = ON");
    return zeroes ? begin.run(database) : zeroes;
  }

  /// Tells the bucket index and the name index of a new row.
  Result<> note_insert(const ring::Key& key, BytesView row) {
    counter.on_write(key);
    buckets->change(key.token, key.bytes, {}, RowTotals::of(key.bytes, row));
    return items.insert(database, key.bytes);
  }

  /// Tells the bucket index that a row is about to be replaced or erased.
  Result<> note_change(const ring::Key& key, const RowTotals& after) {
    counter.on_write(key);
    if (Bytes row; !read_totals || read_key != key)
      if (auto found = get(key, row); !found) return std::unexpected(std::move(found.error()));
    if (const auto before = std::exchange(read_totals, std::nullopt))
      buckets->change(key.token, key.bytes, *before, after);
    return note_freeing(read_bytes);
  }
};

// --- Opening and closing ----------------------------------------------------------------------

Result<std::unique_ptr<SqliteEngine>> SqliteEngine::open(const SqliteOptions& options) {
  auto database = Database::open(options);
  if (!database) return std::unexpected(std::move(database.error()));
  auto counter = CommitCounter::open(*database);
  if (!counter) return std::unexpected(std::move(counter.error()));
  auto rows = RowTable::open(*database);
  if (!rows) return std::unexpected(std::move(rows.error()));
  auto states = StateTable::open(*database);
  if (!states) return std::unexpected(std::move(states.error()));
  auto hints = HintTable::open(*database);
  if (!hints) return std::unexpected(std::move(hints.error()));

  std::unique_ptr<State> state(
      new State{*std::move(database), *std::move(rows), *std::move(states), *std::move(hints), *std::move(counter)});
  state->log.emplace(state->database, state->states, state->counter, options);
  if (auto opened = state->log->open(options); !opened) return std::unexpected(std::move(opened.error()));
  const std::pair<Statement*, const char*> statements[] = {
      {&state->begin, "BEGIN IMMEDIATE"},
      {&state->commit, "COMMIT"},
      {&state->load_records, "SELECT name, bytes FROM records WHERE name IS NOT ?1 ORDER BY name"},
      {&state->load_records_backwards, "SELECT name, bytes FROM records WHERE name IS NOT ?1 ORDER BY name DESC"},
      {&state->save_record, "INSERT OR REPLACE INTO records VALUES (?1, ?2)"},
      {&state->erase_record, "DELETE FROM records WHERE name = ?1"},
  };
  if (auto prepared = state->database.prepare_all(statements); !prepared)
    return std::unexpected(std::move(prepared.error()));
  state->is_zeroed = has_zeroed_mark(state->database);
  state->buckets.emplace(state->database, state->rows);
  state->space.emplace(state->database, *state->log, options);
  return std::unique_ptr<SqliteEngine>(new SqliteEngine(std::move(state)));
}

SqliteEngine::SqliteEngine(std::unique_ptr<State> state) : state_(std::move(state)) {}

SqliteEngine::~SqliteEngine() { rollback(); }

// --- Transactions -----------------------------------------------------------------------------

Result<> SqliteEngine::begin() {
  auto may = state_->space->may_grow();
  return may ? state_->begin_zeroing() : may;
}

Result<> SqliteEngine::begin_on_reserve() {
  state_->zeroing_left = state_->space->reserve_bytes() / 2;
  auto may = state_->space->use_reserve();
  return may ? state_->begin_zeroing() : may;
}

Result<> SqliteEngine::commit() {
  auto committed = state_->buckets->save(!state_->space->on_reserve());
  if (committed) committed = state_->counter.raise(state_->database);
  if (committed) committed = state_->space->cover_growth();
  if (committed) committed = state_->commit.run(state_->database);
  if (committed) committed = state_->database.check_linked();
  if (committed) state_->buckets->on_commit();
  if (committed) ++state_->commits;
  return committed;
}

void SqliteEngine::rollback() {
  const bool full = state_->database.was_full();
  state_->database.rollback();
  state_->buckets->on_rollback();
  state_->items.on_rollback();
  state_->read_totals.reset();
  if (full) state_->space->on_full();
}

namespace {

/// Returns SQLite's code. After a failure, the records that could be read stay.
int append_records(Statement& load, std::string_view omitted, std::vector<Engine::Record>& records) {
  load.bind(1, omitted);
  int code = SQLITE_ROW;
  while ((code = load.step()) == SQLITE_ROW) records.emplace_back(load.bytes(0), load.bytes(1));
  load.reset();
  return code;
}

}  // namespace

// --- Rows, states, hints, records --------------------------------------------------------------------

Result<bool> SqliteEngine::get(const ring::Key& key, Bytes& row) { return state_->get(key, row); }

Result<> SqliteEngine::insert(const ring::Key& key, BytesView row) {
  if (auto noted = state_->note_insert(key, row); !noted) return noted;
  return state_->rows.insert(state_->database, key, row);
}

/// SQLite joins pages that have little left on them where a row goes, and not where one becomes smaller. On a full disk
/// deletes are to leave whole pages free.
Result<> SqliteEngine::update(const ring::Key& key, BytesView row) {
  if (auto noted = state_->note_change(key, RowTotals::of(key.bytes, row)); !noted) return noted;
  if (!state_->space->on_reserve()) return state_->rows.update(state_->database, key, row);
  auto erased = state_->rows.erase(state_->database, key);
  return erased ? state_->rows.insert(state_->database, key, row) : erased;
}

Result<> SqliteEngine::insert_all(std::span<const NewRow> rows) {
  for (const auto& [key, row] : rows)
    if (auto noted = state_->note_insert(*key, row); !noted) return noted;
  return state_->rows.insert_all(state_->database, rows);
}

Result<> SqliteEngine::erase(const ring::Key& key) {
  auto noted = state_->note_change(key, {});
  if (noted) noted = state_->items.erase(state_->database, key.bytes);
  return noted ? state_->rows.erase(state_->database, key) : noted;
}

Result<> SqliteEngine::erase_range(Token first, Token last) {
  state_->read_totals.reset();
  std::vector<Bytes> items;
  std::uint64_t bytes = 0;
  auto noted = scan({.bytes = {}, .token = first}, last, [&](Token token, BytesView key, BytesView row) {
    state_->buckets->change(token, key, RowTotals::of(key, row), {});
    if (ring::is_item(ring::classify(key))) items.emplace_back(key);
    bytes += row.size();
    return Visit::go_on;
  });
  if (noted) noted = state_->note_freeing(bytes);
  for (const Bytes& key : items)
    if (noted) noted = state_->items.erase(state_->database, key);
  return noted ? state_->rows.erase_range(state_->database, first, last) : noted;
}

Result<> SqliteEngine::scan(const ring::Key& after, Token last, const RowVisitor& visit) {
  return state_->rows.scan(state_->database, after, last, visit);
}

Result<> SqliteEngine::scan_beginning(const RowFilter& filter, const ring::Key& after, Token last,
                                      const RowVisitor& visit) {
  const auto index = buckets();
  if (!index) return std::unexpected(index.error());
  return (*index)->scan(filter.prefix, after, last, visit, [&](const ring::Key& from, const RowVisitor& each) {
    return state_->rows.scan_beginning(state_->database, filter, from, last, each);
  });
}

Result<> SqliteEngine::scan_items(const ring::ItemRange& range, const RowFilter& filter, const RowVisitor& visit) {
  return state_->items.scan(state_->database, state_->rows, range, filter, visit);
}

Result<const BucketIndex*> SqliteEngine::buckets() const { return state_->buckets->index(); }

Result<Engine::States> SqliteEngine::load_states() {
  // They may cover rows that are lost, so a salvage must not keep them.
  if (auto intact = state_->counter.check(state_->database); !intact) return std::unexpected(intact.error());
  return state_->states.load(state_->database);
}

Result<Engine::States> SqliteEngine::load_spare_states() {
  if (state_->counter.has_lost_commits()) return load_states();  // fails: they may be newer than the rows
  return state_->states.load_spare(state_->database);
}

LastWrite SqliteEngine::last_write() const {
  if (!state_->counter.may_have_lost_vote()) return {};
  return {.uncertain = {{Token{}, Token{UINT64_MAX}}}};
}

Result<> SqliteEngine::save_states(std::span<const StateRow> states) {
  return state_->states.save(state_->database, states);
}

Result<bool> SqliteEngine::save_hint(const Hint& hint) { return state_->hints.save(state_->database, hint); }

Result<> SqliteEngine::save_payload(const Hint& hint, BytesView payload) {
  return state_->hints.save_payload(state_->database, hint, payload);
}

Result<bool> SqliteEngine::get_payload(const Hint& hint, Bytes& payload) {
  return state_->hints.get_payload(state_->database, hint, payload);
}

Result<bool> SqliteEngine::erase_hint(const Hint& hint) {
  if (Bytes payload; state_->space->on_reserve()) {
    auto noted = get_payload(hint, payload).and_then([&](bool) { return state_->note_freeing(payload.size()); });
    if (!noted) return std::unexpected(std::move(noted.error()));
  }
  return state_->hints.erase(state_->database, hint);
}

Result<> SqliteEngine::scan_hints(NodeId target, const ring::Key& after, const HintVisitor& visit) {
  return state_->hints.scan(state_->database, target, after, visit);
}

Result<std::vector<Engine::HintCount>> SqliteEngine::count_hints() { return state_->hints.count(state_->database); }

Result<std::vector<Engine::Record>> SqliteEngine::load_records() {
  std::vector<Record> records;
  const int code = append_records(state_->load_records, {}, records);
  if (code != SQLITE_DONE) return std::unexpected(state_->database.error(code));
  return records;
}

/// The baselines of an old cluster fill most pages of the table. They have two copies, so damage among them is passed
/// over, by reading up to it from both ends.
Result<std::vector<Engine::Record>> SqliteEngine::load_essential_records() {
  std::vector<Record> records, last_ones;
  const int code = append_records(state_->load_records, clean_stop_record, records);
  if (code == SQLITE_DONE) return records;
  Error error = state_->database.error(code);
  append_records(state_->load_records_backwards, clean_stop_record, last_ones);
  for (const std::vector<Record>* read : {&records, &last_ones})
    if (read->empty() || !read->back().first.starts_with(baseline_prefix)) return std::unexpected(std::move(error));
  records.append_range(last_ones);
  return records;
}

Result<> SqliteEngine::save_record(const std::string& name, BytesView bytes) {
  Statement& statement = bytes.empty() ? state_->erase_record : state_->save_record;
  statement.bind(1, name);
  if (!bytes.empty()) statement.bind(2, bytes);
  auto saved = statement.run(state_->database);
  return saved && state_->is_zeroed && name == identity_record ? set_zeroed_mark(state_->database) : saved;
}

// --- Housekeeping -----------------------------------------------------------------------------

Result<> SqliteEngine::look_for_room() { return state_->space->check(); }

Result<> SqliteEngine::maintain(Pace pace) { return state_->space->maintain(pace); }

/// Deleted rows are zeroed at once. They remain in the WAL, in the bucket table, and in the unused part of cached
/// pages, from where they would return to the WAL.
Result<EraseFilesAnswer> SqliteEngine::erase_files(const EraseFiles&) {
  const auto drop_bucket_history = [this](Result<> done) {
    if (done) done = state_->buckets->drop_history();
    if (done) done = commit();
    if (!done) rollback();
    return done;
  };
  auto done = drop_bucket_history(begin());
  if (!done && done.error().code == ErrorCode::disk_full) done = drop_bucket_history(begin_on_reserve());
  if (done) done = maintain(Pace::idle);
  if (done) done = state_->database.sync_wal();
  if (!done) return std::unexpected(std::move(done.error()));
  ensure(state_->log->bytes() == 0, "an idle engine empties its WAL");
  sqlite3_db_release_memory(state_->database.handle());

  EraseFilesAnswer answer{.done = true};
  if (stats().file_bytes >= zeroed_file_bytes_max)
    answer.obstacle = "has an SQLite file too large to erase; stop it, and run 'kvnode --convert-storage log'";
  else if (!state_->is_zeroed)
    answer.obstacle = "must copy its SQLite file to erase it; restart it with enough free space for that";
  else
    answer.erased_through = file_position();
  return answer;
}

bool SqliteEngine::needs_rewrite() const { return !state_->is_zeroed && stats().file_bytes < zeroed_file_bytes_max; }

Result<> SqliteEngine::copy_to(const SqliteOptions& copy) {
  auto vacuum = state_->database.prepare("VACUUM INTO CAST(?1 AS TEXT)");
  if (!vacuum) return std::unexpected(std::move(vacuum.error()));
  const std::string path = copy.directory / copy.file;
  vacuum->bind(1, std::string_view(path));
  if (auto copied = vacuum->run(state_->database); !copied) return copied;
  const auto opened = open(copy);
  return opened ? set_zeroed_mark((*opened)->state_->database) : std::unexpected(opened.error());
}

Result<> SqliteEngine::check() {
  auto verdict = state_->database.text("PRAGMA quick_check(1)");
  if (!verdict) return std::unexpected(std::move(verdict.error()));
  if (*verdict == "ok") return {};
  return fail(ErrorCode::storage_failed, fmt::format("{} is damaged ({})", state_->database.path().native(), *verdict));
}

Result<> SqliteEngine::check_files() { return state_->database.check_linked(); }

EngineStats SqliteEngine::stats() const {
  const auto pages = [&](const char* pragma) {
    const auto count = state_->database.integer(pragma);
    return count ? static_cast<std::uint64_t>(*count) : 0;
  };
  const std::uint64_t file_pages = pages("PRAGMA page_count");
  return {.file_bytes = file_pages * page_bytes,
          .stored_bytes = (file_pages - std::min(file_pages, pages("PRAGMA freelist_count"))) * page_bytes,
          .wal_bytes = state_->log->bytes(),
          .commits = state_->commits,
          .checkpoints = state_->log->checkpoints()};
}

}  // namespace starling::storage
