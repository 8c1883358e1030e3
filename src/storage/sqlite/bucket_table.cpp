#include "storage/sqlite/bucket_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"

namespace starling::storage {

namespace {

/// Splits a snapshot, and bounds the changes that follow a small one.
constexpr std::size_t record_bytes = 64 * 1024;
constexpr std::uint32_t commits_between_snapshots = 100;

using CellNumbers = std::vector<std::uint32_t>;

/// Appends the change of a key space. Cells are sorted, and stored as differences.
void encode_change(Bytes& record, BytesView prefix, const RowTotals& totals, const CellNumbers& marked,
                   const CellNumbers& unmarked) {
  ByteWriter out(std::move(record), prefix.size() + 6 * varint_bytes_max + 3 * (marked.size() + unmarked.size()));
  out.sized_bytes(prefix);
  for (const std::uint64_t sum : {totals.rows, totals.keys, totals.bytes}) out.varint(sum);
  for (const CellNumbers* cells : {&marked, &unmarked}) {
    out.varint(cells->size());
    for (std::uint32_t previous = 0; const std::uint32_t cell : *cells)
      out.varint(cell - std::exchange(previous, cell));
  }
  record = std::move(out).take();
}

CellNumbers read_cells(ByteReader& in) {
  CellNumbers cells(in.count(1));
  for (std::uint32_t sum = 0; std::uint32_t & cell : cells) cell = sum += static_cast<std::uint32_t>(in.varint());
  return cells;
}

}  // namespace

BucketTable::BucketTable(Database& database, RowTable& rows) : database_(database), rows_(rows) {
  loaded_ = load();
  if (loaded_ && bytes_ == 0) loaded_ = rebuild();
  committed_bytes_ = bytes_;
  snapshot_bytes_ = std::min(bytes_, index_.memory_bytes());  // an estimate
}

Result<const BucketIndex*> BucketTable::index() const {
  if (!loaded_) return std::unexpected(loaded_.error());
  return &index_;
}

Result<> BucketTable::load() {
  const auto tables = database_.integer("SELECT count(*) FROM sqlite_schema WHERE name = 'bucket_log'");
  if (!tables) return std::unexpected(tables.error());
  if (*tables == 0) return {};
  auto records = database_.prepare("SELECT bytes FROM bucket_log ORDER BY sequence");
  if (!records) return std::unexpected(records.error());
  int code = SQLITE_ROW;
  while ((code = records->step()) == SQLITE_ROW) {
    bytes_ += records->bytes(0).size() + 1;
    for (ByteReader in(records->bytes(0)); !in.finished();) {
      const BytesView prefix = in.sized_bytes();
      const Change change{{in.varint(), in.varint(), in.varint()}, read_cells(in), read_cells(in)};
      if (in.failed()) return std::unexpected(database_.error(SQLITE_CORRUPT));
      if (ring::split_item(prefix))
        index_.collections().count(prefix, change.totals);
      else
        apply(index_.add(prefix), change);
    }
  }
  if (code != SQLITE_DONE) return std::unexpected(database_.error(code));
  return {};
}

Result<> BucketTable::rebuild() {
  return rows_.scan(database_, {}, Token{~std::uint64_t{0}}, [&](Token token, BytesView key, BytesView row) {
    const BucketIndex::Id id = index_.add(ring::key_space_of(key));
    const RowTotals totals = RowTotals::of(key, row);
    index_.count(id, totals);
    index_.count_item(key, token, {}, totals);
    index_.mark(id, Cell::of(token));
    return Engine::Visit::go_on;
  });
}

void BucketTable::apply(BucketIndex::Id id, const Change& change) {
  index_.count(id, change.totals);
  for (const std::uint32_t cell : change.marked) index_.mark(id, {cell});
  for (const std::uint32_t cell : change.unmarked) index_.unmark(id, {cell});
}

void BucketTable::change(Token token, BytesView key, const RowTotals& before, const RowTotals& after) {
  if (before == after) return;
  if (const auto sample = CollectionSizes::sample(key, token, before, after)) {
    RowTotals& sum = collection_changes_[Bytes(sample->collection)];
    sum = sum + sample->change;
  }
  const BucketIndex::Id id = index_.add(ring::key_space_of(key));
  const Cell cell = Cell::of(token);
  Change& change = changes_[id];
  change.totals = change.totals + after + -before;
  if (after.rows == 0) change.unmarked.push_back(cell.number);
  if (before.rows != 0) return;
  change.marked.push_back(cell.number);
  index_.mark(id, cell);  // Scans in this transaction must find the row.
}

Result<> BucketTable::save(bool may_grow) {
  if (!loaded_ || (!may_grow && bytes_ != 0 && !changes_.empty()))
    if (auto cleared = clear(); !cleared) return cleared;
  const bool snapshot_due = bytes_ == 0 || bytes_ > 2 * snapshot_bytes_ + record_bytes;
  if (loaded_ && may_grow && snapshot_due && commits_to_next_snapshot_ == 0)
    if (auto written = write_snapshot(); !written) return written;

  Bytes record;
  for (auto& [id, change] : changes_) {
    const BytesView prefix = index_.spaces()[id].prefix;
    if (auto checked = keep_occupied_cells(prefix, change); !checked) return checked;
    std::ranges::sort(change.marked);
    encode_change(record, prefix, change.totals, change.marked, change.unmarked);
  }
  for (const auto& [prefix, change] : collection_changes_) encode_change(record, prefix, change, {}, {});
  return bytes_ == 0 || record.empty() ? Result<>{} : append(record);
}

Result<> BucketTable::drop_history() {
  commits_to_next_snapshot_ = 0;
  return clear();
}

void BucketTable::on_commit() {
  for (const auto& [id, change] : changes_) apply(id, change);
  for (const auto& [prefix, change] : std::exchange(collection_changes_, {}))
    index_.collections().count(prefix, change);
  changes_.clear();
  index_.prune();
  committed_bytes_ = bytes_;
  if (commits_to_next_snapshot_ > 0) --commits_to_next_snapshot_;
}

void BucketTable::on_rollback() {
  collection_changes_.clear();
  changes_.clear();
  bytes_ = committed_bytes_;
}

/// Reduces `change.unmarked` to the cells that have lost their last row of the key space, in order.
Result<> BucketTable::keep_occupied_cells(BytesView prefix, Change& change) {
  const RowFilter keys_only{.fits = [](std::size_t) { return false; }};
  CellNumbers candidates = std::exchange(change.unmarked, {});
  std::ranges::sort(candidates);
  candidates.erase(std::ranges::unique(candidates).begin(), candidates.end());
  for (const std::uint32_t number : candidates) {
    const Cell cell{number};
    bool occupied = false;
    auto scanned = rows_.scan_beginning(database_, keys_only, {.bytes = {}, .token = cell.first()}, cell.last(),
                                        [&](Token, BytesView key, BytesView) {
                                          occupied = ring::key_space_of(key) == prefix;
                                          return occupied ? Engine::Visit::stop : Engine::Visit::go_on;
                                        });
    if (!scanned) return scanned;
    if (!occupied) change.unmarked.push_back(number);
  }
  return {};
}

Result<> BucketTable::write_snapshot() {
  commits_to_next_snapshot_ = commits_between_snapshots;
  auto done = clear();
  Bytes record;
  for (const auto& [prefix, totals, cells] : index_.spaces()) {
    if (!done) return done;
    if (totals.rows == 0) continue;
    CellNumbers marked(cells.cardinality());
    cells.toUint32Array(marked.data());
    encode_change(record, prefix, totals, marked, {});
    if (record.size() >= record_bytes) done = append(std::exchange(record, {}));
  }
  for (const auto& [prefix, totals] : index_.collections().sampled()) {
    if (!done) return done;
    encode_change(record, prefix, totals, {}, {});
    if (record.size() >= record_bytes) done = append(std::exchange(record, {}));
  }
  if (done) done = append(record);
  snapshot_bytes_ = bytes_;
  return done;
}

Result<> BucketTable::append(BytesView record) {
  if (!append_) {
    auto prepared = database_.prepare("INSERT INTO bucket_log (bytes) VALUES (?1)");
    if (!prepared) return std::unexpected(prepared.error());
    append_ = *std::move(prepared);
  }
  bytes_ += record.size() + 1;
  append_->bind(1, record);
  return append_->run(database_);
}

/// Creates the table and its triggers if they are missing. Our own connection runs no triggers.
Result<> BucketTable::clear() {
  std::string sql = "CREATE TABLE IF NOT EXISTS bucket_log (sequence INTEGER PRIMARY KEY, bytes BLOB NOT NULL);";
  for (const char* table : {"rows", "rows_beside"})
    for (const char* event : {"insert", "update", "delete"})
      sql += fmt::format("CREATE TRIGGER IF NOT EXISTS {0}_{1} AFTER {1} ON {0} BEGIN DELETE FROM bucket_log; END;",
                         table, event);
  bytes_ = 0;
  return database_.execute(sql + "DELETE FROM bucket_log");
}

}  // namespace starling::storage
