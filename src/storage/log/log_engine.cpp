#include "storage/log/log_engine.hpp"

#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"
#include "storage/log/eraser.hpp"
#include "storage/log/free_space.hpp"
#include "storage/log/store.hpp"
#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {

namespace {

using log::Entry;
using log::TableId;

constexpr TableId rows = log::rows_table;
constexpr TableId states{.kind = TableId::Kind::states};
constexpr TableId records{.kind = TableId::Kind::records};
constexpr Token highest_token{~std::uint64_t{0}};

TableId hints_for(NodeId target) { return {.kind = TableId::Kind::hints, .target = target}; }

/// Returns how far past its end a segment is filled with zeros.
constexpr std::uint64_t fill_bytes_of(std::uint64_t segment_bytes) {
  return std::max<std::uint64_t>(segment_bytes / 64, 4096);
}

/// Slots saved per maintenance step.
constexpr std::size_t slots_at_once = 10'000;

/// Log bytes per index slot between two saves of the index.
constexpr std::uint64_t written_for_a_slot = 160;
/// Log bytes per saved slot during a save under load. Saving at full speed would delay requests.
constexpr std::uint64_t written_while_a_slot_is_saved = 32;

/// Approximate size of a slot in the saved index.
constexpr std::uint64_t saved_slot_bytes = 32;
/// Memory budgeted per slot: 50 bytes with the leaves' spare capacity and Merkle trees, plus IndexUsage's margin for
/// replicas.
constexpr std::uint64_t slot_memory_bytes = 56;

/// The row of a hint: its partition, then the payload.
Bytes encode_hint(PartitionId partition, BytesView payload) {
  ByteWriter out(varint_bytes_max + payload.size());
  out.varint(partition.value);
  out.bytes(payload);
  return std::move(out).take();
}

struct HintRow {
  PartitionId partition;
  BytesView payload;
};
HintRow decode_hint(BytesView row) {
  ByteReader in(row);
  return {PartitionId{static_cast<std::uint16_t>(in.varint())}, in.rest()};
}

}  // namespace

struct LogEngine::State {
  std::unique_ptr<log::Store> store;
  log::FreeSpace space;
  LogEngineOptions options;
  Bytes entry;  ///< read last
  std::uint64_t commits{};
  log::Position manifest_end{};  ///< in the manifest; reset when a record changes

  /// Returns the size of a saved index, in slots.
  std::uint64_t saved_size() const { return store->count_slots() + store->names().memory_bytes() / saved_slot_bytes; }
  /// Returns whether a saved index would leave at least half of the free space.
  bool has_space_for_index() const { return space.free_bytes() / 2 >= saved_size() * saved_slot_bytes; }

  /// Returns the memory of all indexes, in slots.
  std::uint64_t index_entries() const { return store->count_slots() + store->extra_memory_bytes() / slot_memory_bytes; }

  /// Limits the cache to the memory that the index leaves.
  void fit_cache() {
    if (options.memory_bytes == 0) return;
    const std::uint64_t index_bytes = std::min(options.memory_bytes, index_entries() * slot_memory_bytes);
    store->log().set_cache_bytes(std::min(options.cache_bytes, options.memory_bytes - index_bytes));
  }

  Result<> put(TableId table, const ring::Key& key, BytesView row) {
    const auto found = store->find(table, key, entry);
    if (!found) return std::unexpected(found.error());
    return *found ? store->update(table, key, row) : store->insert(table, key, row);
  }
};

// --- Opening and closing ----------------------------------------------------------------------

Result<std::unique_ptr<LogEngine>> LogEngine::open(std::unique_ptr<log::Files> files, const LogEngineOptions& options) {
  auto store = log::Store::open(std::move(files), {.segment_bytes = options.segment_bytes,
                                                   .fill_bytes = fill_bytes_of(options.segment_bytes),
                                                   .cache_bytes = options.cache_bytes,
                                                   .open_files_max = options.open_files_max,
                                                   .has_reserve = options.reserve_bytes != 0,
                                                   .seed = options.seed});
  if (!store) return std::unexpected(std::move(store.error()));
  if (auto resumed = log::Compactor(**store).resume(); !resumed) return std::unexpected(std::move(resumed.error()));
  log::FreeSpace space(**store, options.segment_bytes, options.reserve_bytes);
  return std::unique_ptr<LogEngine>(
      new LogEngine(std::unique_ptr<State>(new State{*std::move(store), space, options})));
}

LogEngine::LogEngine(std::unique_ptr<State> state) : state_(std::move(state)) {}

/// Saves the index. If that fails, the next start replays the log.
LogEngine::~LogEngine() {
  rollback();
  log::Store& store = *state_->store;
  if (!store.log().check_newest()) return;  // the directory may be another one by now
  (void)update_manifest(Pace::idle);
  if (state_->space.is_full()) return;
  const auto save_all = [&] {
    for (bool more = true; more; more = store.saves_index())
      if (!store.save_index(slots_at_once)) return false;
    return true;
  };
  // An index that is being saved lacks what was written since it was begun.
  if (store.saves_index() && !save_all()) return;
  if (store.unsaved_bytes() > 0 && state_->has_space_for_index()) save_all();
}

// --- Transactions -----------------------------------------------------------------------------

Result<> LogEngine::begin() {
  auto may = state_->space.may_grow();
  return may ? state_->space.begin() : may;
}

Result<> LogEngine::begin_on_reserve() {
  auto may = state_->space.use_reserve();
  return may ? state_->space.begin() : may;
}

bool LogEngine::is_reserve_low() { return state_->space.is_reserve_low(); }

Result<> LogEngine::commit() {
  auto written = commit_unsynced();
  return written ? sync() : written;
}

Result<> LogEngine::commit_unsynced() { return state_->space.commit(); }

Result<> LogEngine::sync() {
  log::Store& store = *state_->store;
  auto synced = state_->options.durability == Durability::full ? store.sync() : store.log().check_newest();
  if (synced) ++state_->commits;
  return synced;
}

void LogEngine::rollback() { state_->store->rollback(); }

void LogEngine::wait_by(const WaitForDisk& wait) { state_->store->log().wait_by(wait); }

void LogEngine::read_by(const StartReads& start) { state_->store->log().background().read_by(start); }

void LogEngine::defer_reads(AwaitedReads* awaited) {
  log::Log& log = state_->store->log();
  if (awaited != nullptr) log.background().trim(UINT64_MAX);  // frees the rows of the commands that have run
  log.defer_reads(awaited);
}

// --- Rows -------------------------------------------------------------------------------------

void LogEngine::expect(std::span<const Token> tokens) { state_->store->expect(rows, tokens); }

Result<> LogEngine::prefetch(std::span<const Token> tokens) { return state_->store->prefetch(tokens); }

Result<std::optional<BytesView>> LogEngine::view(const ring::Key& key, Bytes& buffer) {
  return view_or_outline(key, buffer, {});
}

Result<std::optional<BytesView>> LogEngine::view_or_outline(const ring::Key& key, Bytes& buffer,
                                                            const OutlineTest& suffices) {
  const auto found = state_->store->find(rows, key, buffer, suffices);
  if (!found) return std::unexpected(found.error());
  return *found ? std::optional((*found)->row) : std::nullopt;
}

Result<bool> LogEngine::get(const ring::Key& key, Bytes& row) {
  const auto found = view(key, state_->entry);
  row.clear();
  if (!found) return std::unexpected(found.error());
  if (*found) row = **found;
  return found->has_value();
}

Result<> LogEngine::insert(const ring::Key& key, BytesView row) { return state_->store->insert(rows, key, row); }

Result<> LogEngine::update(const ring::Key& key, BytesView row) { return state_->store->update(rows, key, row); }

Result<> LogEngine::write_row(const ring::Key& key, const causal::Object& stripped, bool exists) {
  return exists ? state_->store->update(rows, key, {}, &stripped) : state_->store->insert(rows, key, {}, &stripped);
}

Result<> LogEngine::insert_all(std::span<const NewRow> new_rows) {
  for (const auto& [key, row] : new_rows)
    if (auto inserted = insert(*key, row); !inserted) return inserted;
  return {};
}

Result<> LogEngine::erase(const ring::Key& key) {
  const auto erased = state_->store->erase(rows, key);
  return erased ? Result<>{} : std::unexpected(erased.error());
}

Result<> LogEngine::erase_range(Token first, Token last) { return state_->store->erase_range(rows, first, last); }

Result<> LogEngine::scan(const ring::Key& after, Token last, const RowVisitor& visit) {
  return state_->store->scan(rows, after, last, [&](const Entry& entry) {
    return visit(entry.id.token, entry.key, entry.row) == Visit::go_on;
  });
}

Result<> LogEngine::scan_beginning(const RowFilter& filter, const ring::Key& after, Token last,
                                   const RowVisitor& visit) {
  return state_->store->scan_rows(filter, after, last, [&](const Entry& entry) {
    return visit(entry.id.token, entry.key, entry.row) == Visit::go_on;
  });
}

Result<> LogEngine::scan_items(const ring::ItemRange& range, const RowFilter& filter, const RowVisitor& visit) {
  return state_->store->scan_items(range, filter, visit);
}

void LogEngine::scan_summaries(Token first, Token last, const SummaryVisitor& visit) const {
  const auto& spaces = state_->store->buckets().spaces();
  state_->store->index(rows).visit_from({first}, [&](const log::Index::Slot& slot) {
    return slot.id.token <= last && visit(slot.id.token, spaces[log::RowLabels::space_of(slot)].prefix,
                                          log::RowLabels::summary_in(slot)) == Visit::go_on;
  });
}

Result<const BucketIndex*> LogEngine::buckets() const { return &state_->store->buckets(); }

// --- States, hints, records -------------------------------------------------------------------

Result<Engine::States> LogEngine::load_states() {
  States loaded;
  auto scanned = state_->store->scan(states, [&](const Entry& entry) {
    loaded.rows.emplace_back(static_cast<std::uint16_t>(entry.id.token.value), entry.row);
    return true;
  });
  if (!scanned) return std::unexpected(std::move(scanned.error()));
  return loaded;
}

/// Stores each state under its partition number, without a key.
Result<> LogEngine::save_states(std::span<const StateRow> changed) {
  for (const auto& [partition, bytes] : changed) {
    const Entry entry{.table = states, .id = {Token{partition.value}}, .erased = false, .key = {}, .row = bytes};
    if (auto saved = state_->store->write(entry); !saved) return saved;
  }
  return {};
}

Result<bool> LogEngine::save_hint(const Hint& hint) {
  const auto found = state_->store->find(hints_for(hint.target), hint.key, state_->entry);
  if (!found) return std::unexpected(found.error());
  if (*found) return false;
  auto saved = state_->store->insert(hints_for(hint.target), hint.key, encode_hint(hint.partition, {}));
  if (!saved) return std::unexpected(std::move(saved.error()));
  return true;
}

Result<> LogEngine::save_payload(const Hint& hint, BytesView payload) {
  return state_->put(hints_for(hint.target), hint.key, encode_hint(hint.partition, payload));
}

Result<bool> LogEngine::get_payload(const Hint& hint, Bytes& payload) {
  payload.clear();
  const auto found = state_->store->find(hints_for(hint.target), hint.key, state_->entry);
  if (!found) return std::unexpected(found.error());
  if (*found) payload = decode_hint((*found)->row).payload;
  return found->has_value();
}

Result<bool> LogEngine::erase_hint(const Hint& hint) { return state_->store->erase(hints_for(hint.target), hint.key); }

Result<> LogEngine::scan_hints(NodeId target, const ring::Key& after, const HintVisitor& visit) {
  return state_->store->scan(hints_for(target), after, highest_token, [&](const Entry& entry) {
    const auto [partition, payload] = decode_hint(entry.row);
    const ring::Key key{.bytes = Bytes(entry.key), .token = entry.id.token};
    return visit({.target = target, .key = key, .partition = partition}, payload) == Visit::go_on;
  });
}

Result<std::vector<Engine::HintCount>> LogEngine::count_hints() {
  std::vector<HintCount> counts;
  for (const auto& [table, index] : state_->store->indexes())
    if (table.kind == TableId::Kind::hints && index.size() != 0) counts.emplace_back(table.target, index.size());
  return counts;
}

Result<std::vector<Engine::Record>> LogEngine::load_records() {
  std::vector<Record> loaded;
  auto scanned = state_->store->scan(records, [&](const Entry& entry) {
    loaded.emplace_back(entry.key, entry.row);
    return true;
  });
  if (!scanned) return std::unexpected(std::move(scanned.error()));
  std::ranges::sort(loaded);
  return loaded;
}

Result<> LogEngine::save_record(const std::string& name, BytesView bytes) {
  const ring::Key key{.bytes = name, .token = Token{hash64(name)}};
  if (!is_transient_record(name)) state_->manifest_end = {};
  if (!bytes.empty()) return state_->put(records, key, bytes);
  const auto erased = state_->store->erase(records, key);
  return erased ? Result<>{} : std::unexpected(erased.error());
}

// --- Housekeeping -----------------------------------------------------------------------------

Result<> LogEngine::look_for_room() { return state_->space.check(); }

/// Saves the index when that adds at most a sixth to the bytes written, and at most every four segments. Chunks count
/// an eighth, because recovery replays them quickly.
Result<> LogEngine::maintain(Pace pace) {
  log::Store& store = *state_->store;
  state_->fit_cache();
  if (pace == Pace::idle && !has_chores()) store.log().background().trim(0);
  auto kept = state_->space.is_full() ? store.give_up_saving() : Result<>{};
  if (kept) kept = state_->space.maintain(pace);
  if (kept) kept = pace == Pace::idle ? store.sync() : store.log().prepare_memory();
  if (kept) kept = update_manifest(has_chores() ? Pace::busy : pace);
  if (!kept) return kept;
  if (state_->space.is_full()) return store.saves_index() ? Result<>{} : store.remove_stale_index();
  if (store.saves_index()) {
    const bool is_ahead = store.saved_slots() * written_while_a_slot_is_saved > store.unsaved_bytes();
    return is_ahead && pace == Pace::busy ? Result<>{} : store.save_index(slots_at_once);
  }
  if (!state_->has_space_for_index()) return store.remove_stale_index();
  const std::uint64_t few_segments = 4 * state_->options.segment_bytes + store.unsaved_chunk_bytes() / 8 * 7;
  const std::uint64_t worth_it = std::max(few_segments, written_for_a_slot * state_->saved_size());
  return store.unsaved_bytes() > worth_it ? store.save_index(slots_at_once) : Result<>{};
}

/// Rewrites the manifest after a record has changed, a segment was added, or writes have paused. On a full disk it
/// waits.
Result<> LogEngine::update_manifest(Pace pace) {
  const log::Position end = state_->store->log().next().begin();
  const bool is_due = pace == Pace::idle ? end != state_->manifest_end : end.segment != state_->manifest_end.segment;
  if (!is_due || state_->space.is_full()) return {};
  state_->manifest_end = end;
  auto current = load_records();
  if (!current) return std::unexpected(std::move(current.error()));
  // The manifest may outlive a later run, so it must not vouch for a clean stop.
  std::erase_if(*current, [](const Record& record) {
    return record.first == clean_stop_record || is_transient_record(record.first);
  });
  auto saved = state_->store->save_manifest(*std::move(current));
  return saved || saved.error().code == ErrorCode::disk_full ? Result<>{} : saved;
}

bool LogEngine::has_chores() const { return state_->space.is_compacting() || state_->store->saves_index(); }

std::uint64_t LogEngine::file_position() const { return state_->store->log().newest(); }

Result<EraseFilesAnswer> LogEngine::erase_files(const EraseFiles& erase) {
  return log::erase_step(*state_->store, state_->space, erase);
}

LastWrite LogEngine::last_write() const { return state_->store->log().last_write(); }

Result<> LogEngine::check() { return state_->store->log().check(); }

Result<> LogEngine::check_files() { return state_->store->log().check_files(); }

IndexUsage LogEngine::index_usage() const {
  return {.rows = state_->store->index(rows).size(),
          .entries = state_->index_entries(),
          .capacity = state_->options.memory_bytes / slot_memory_bytes};
}

void LogEngine::set_index_capacity(std::uint64_t entries) {
  state_->options.memory_bytes = entries * slot_memory_bytes;
}

EngineStats LogEngine::stats() const {
  return {.file_bytes = state_->store->log().bytes(),
          .stored_bytes = state_->store->live_bytes(),
          .commits = state_->commits};
}

}  // namespace starling::storage
