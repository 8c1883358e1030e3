#include "storage/log/store.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/release.hpp"
#include "format/reserved_bucket.hpp"
#include "storage/log/entry_pieces.hpp"
#include "storage/log/file_names.hpp"
#include "storage/log/manifest.hpp"
#include "storage/log/recovery.hpp"
#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage::log {

namespace {

/// Keeps offsets within the 32 bits of a Place.
constexpr std::size_t frame_bytes_max = 3'000'000'000;
/// A larger frame buffer is released between transactions.
constexpr std::size_t frame_bytes_kept = 16 * 1024 * 1024;

Result<> check_no_salvage(Files& files) {
  for (const char* marker : {staging_marker, install_marker}) {
    const auto found = has_file(files, marker);
    if (!found) return std::unexpected(found.error());
    if (*found) return fail(ErrorCode::storage_failed, "a salvage of the log was interrupted");
  }
  return {};
}

/// Verifies and decodes the bytes that were read from `place`.
Result<Entry> open_entry(const Place& place, BytesView bytes) {
  if (const auto entry = take_entry(bytes)) return *entry;
  return fail(ErrorCode::storage_failed,
              fmt::format("{} is damaged at byte {}", name_of(segment_prefix, place.segment), place.offset));
}

}  // namespace

Result<std::unique_ptr<Store>> Store::open(std::unique_ptr<Files> files, const LogOptions& options) {
  std::unique_ptr<Store> store(new Store());
  store->files_ = std::move(files);
  if (auto finished = check_no_salvage(*store->files_); !finished) return std::unexpected(std::move(finished.error()));
  const auto segments = contiguous_segments(*store->files_);
  if (!segments) return std::unexpected(segments.error());
  auto saved = load_index(*store->files_, segments->empty() ? 0 : segments->front());
  if (!saved) return std::unexpected(std::move(saved.error()));
  // An index is only a shortcut, and can be discarded. Its proof of how far the log had come must stay.
  if (!saved->has_summaries) *saved = SavedIndex{.proven = saved->proven};
  store->labels_ = std::move(saved->labels);
  store->names_ = std::move(saved->names);
  store->indexes_ = std::move(saved->indexes);
  store->live_bytes_ = saved->live_bytes;
  const Position proven = std::max(saved->proven, read_manifest(*store->files_).value_or(Manifest{}).end);
  auto log = Log::open(*store->files_, options, saved->start, proven, [&](const Place& place, const Entry& entry) {
    store->set(entry.table, entry.id, entry.erased ? Place{} : place, store->labels_.label_of(entry));
    // Names and slots were saved at different times, so the slot does not tell whether the name is there.
    if (!entry.is_item()) return;
    if (entry.erased)
      store->names_.erase(entry.key);
    else
      store->names_.insert(entry.key);
  });
  if (!log) return std::unexpected(std::move(log.error()));
  store->log_.emplace(*std::move(log));
  if (auto confirmed = store->confirm_end(); !confirmed) return std::unexpected(std::move(confirmed.error()));
  if (auto measured = store->measure_collections(); !measured) return std::unexpected(std::move(measured.error()));
  return store;
}

/// After a crash only the manifest shows that the last frames are missing, and a disk that damages one can lose both.
Result<> Store::confirm_end() {
  if (!is_manifest_damaged(*files_)) return {};
  Bytes bytes;
  const auto clean_stop =
      find({TableId::Kind::records}, {.bytes = clean_stop_record, .token = Token{hash64(clean_stop_record)}}, bytes);
  if (!clean_stop) return std::unexpected(clean_stop.error());
  if (*clean_stop) return {};
  return fail(ErrorCode::storage_failed, "the manifest is damaged, so the end of the log cannot be confirmed");
}

// --- Transactions -----------------------------------------------------------------------------

Result<> Store::begin() {
  ensure(!in_transaction_, "one transaction at a time");
  // The segment is chosen now, because the index points to the frame's future place from the first write on.
  if (auto ready = log_->prepare(); !ready) return ready;
  if (frame_.capacity() > frame_bytes_kept) release(frame_);
  frame_.assign(frame_header_bytes, '\0');
  changes_.clear();
  chunks_.clear();
  has_vote_ = false;
  voted_keys_.clear();
  if (!saves_index()) labels_.buckets().prune();  // A saved index names each id once.
  in_transaction_ = true;
  return {};
}

Result<> Store::commit() {
  ensure(in_transaction_, "no transaction to commit");
  if (!changes_.empty())
    if (auto written = log_->append(frame_); !written) return written;
  if (has_vote_) log_->mark_vote(frame_, voted_keys_);
  for (const Place& place : chunks_) {
    log_->mark_cold(place);
    unsaved_chunk_bytes_ += place.size;
  }
  changes_.clear();
  in_transaction_ = false;
  return {};
}

void Store::rollback() {
  in_transaction_ = false;
  // The log has nothing of the transaction. Undoing in reverse also restores a slot that was changed twice.
  for (; !changes_.empty(); changes_.pop_back()) {
    const auto& [table, id, before, label, item_at, item_bytes] = changes_.back();
    set(table, id, before, label, BytesView(frame_).substr(item_at, item_bytes));
  }
}

/// Gives up on a full disk; the next start then replays more of the log.
Result<> Store::save_index(std::size_t slots) {
  ensure(!in_transaction_, "a saved index names only committed entries");
  if (!index_writer_) {
    const std::uint64_t written = log_->written();
    auto begun = IndexWriter::begin(*files_, *log_);
    if (!begun) return begun.error().code == ErrorCode::disk_full ? Result<>{} : std::unexpected(begun.error());
    index_writer_.emplace(*std::move(begun));
    saved_ = written;
    may_have_saved_index_ = true;
    unsaved_chunk_bytes_ = 0;
  }
  const auto whole = index_writer_->step(indexes_, labels_, names_, slots);
  if (whole && !*whole) return {};
  if (!whole && whole.error().code == ErrorCode::disk_full) return give_up_saving();
  index_writer_.reset();
  return whole ? Result<>{} : std::unexpected(whole.error());
}

Result<> Store::give_up_saving() {
  auto writer = std::exchange(index_writer_, std::nullopt);
  return writer ? writer->give_up() : Result<>{};
}

Result<> Store::remove_stale_index() {
  if (unsaved_bytes() < log_->bytes() || !std::exchange(may_have_saved_index_, false)) return {};
  return remove_files(*files_, {index_prefix});
}

Result<> Store::remove_outdated_indexes() {
  const bool was_saving = saves_index();
  if (auto stopped = give_up_saving(); !stopped) return stopped;
  const auto removed = remove_indexes_before(*files_, log_->oldest());
  if (!removed) return std::unexpected(removed.error());
  if (was_saving || *removed) saved_ = 0;
  return {};
}

Result<> Store::save_manifest(std::vector<Engine::Record> records) {
  ensure(!in_transaction_, "a manifest holds only committed records");
  // A start refuses a log that ends before the manifest says, so the manifest must never be ahead of the disk.
  if (auto synced = sync(); !synced) return synced;
  const Manifest manifest{.end = log_->next().begin(), .records = std::move(records)};
  return log_->wait_for([&] { return write_manifest(*files_, manifest); });
}

// --- Changes ----------------------------------------------------------------------------------

/// The votes on rings, and the ceiling of promises, are records.
void Store::note_vote(TableId table, const ring::Key& key) {
  if (ring::is_register(key.kind)) voted_keys_.push_back(key.token);
  has_vote_ |= ring::is_register(key.kind) || (table.kind == TableId::Kind::records && !is_transient_record(key.bytes));
}

Result<> Store::insert(TableId table, const ring::Key& key, BytesView row, const causal::Object* object) {
  note_vote(table, key);
  return write({.table = table, .id = free_id(table, key.token), .erased = false, .key = key.bytes, .row = row},
               object);
}

Result<> Store::update(TableId table, const ring::Key& key, BytesView row, const causal::Object* object) {
  note_vote(table, key);
  SlotId id{key.token};
  if (index(table).has_ordinal(key.token)) {
    Bytes bytes;
    const auto found = find(table, key, bytes);
    if (!found) return std::unexpected(found.error());
    ensure(found->has_value(), "an update of what is not there");
    id = (*found)->id;
  }
  auto written = write({.table = table, .id = id, .erased = false, .key = key.bytes, .row = row}, object);
  ensure(!written || changes_.back().before, "an update of what is not there");
  return written;
}

Result<bool> Store::erase(TableId table, const ring::Key& key) {
  Bytes bytes;
  const auto found = find(table, key, bytes);
  if (!found) return std::unexpected(found.error());
  if (!*found) return false;
  const BytesView item = (*found)->is_item() ? BytesView(key.bytes) : BytesView();
  if (auto written = write({.table = table, .id = (*found)->id, .erased = true, .key = item, .row = {}}); !written)
    return std::unexpected(std::move(written.error()));
  return true;
}

Result<> Store::write(const Entry& entry, const causal::Object* object) {
  ensure(in_transaction_, "a change outside of a transaction");
  const std::size_t begin = frame_.size();
  const std::size_t key_at = append_entry(frame_, entry, object);
  if (frame_.size() > frame_bytes_max) {
    frame_.resize(begin);
    return fail(ErrorCode::disk_full, "so much does not fit into one transaction");
  }
  Place place = frame_place();
  place.offset += static_cast<std::uint32_t>(begin);
  place.size = static_cast<std::uint32_t>(frame_.size() - begin);
  const ring::KeyKind kind = ring::classify(entry.table == rows_table ? entry.key : BytesView());
  if (kind == ring::KeyKind::chunk) chunks_.push_back(place);
  const BytesView key(frame_.data() + key_at, entry.key.size());
  set(entry.table, entry.id, entry.erased ? Place{} : place, labels_.label_of(entry, object),
      ring::is_item(kind) ? key : BytesView());
  return {};
}

Result<> Store::erase_range(TableId table, Token first, Token last) {
  if (table == rows_table)
    if (auto erased = erase_items(first, last); !erased) return erased;
  std::vector<SlotId> ids;
  index(table).visit_from({first}, [&](const Index::Slot& slot) {
    if (slot.id.token <= last) ids.push_back(slot.id);
    return slot.id.token <= last;
  });
  for (const SlotId id : ids)
    if (auto written = write({.table = table, .id = id, .erased = true, .key = {}, .row = {}}); !written)
      return written;
  return {};
}

void Store::set(TableId table, SlotId id, Place place, const RowLabel& label, BytesView item) {
  Index& slots = indexes_[table];
  const auto [before, label_before] =
      table == rows_table ? labels_.set(slots, id, place, label) : std::pair(slots.set(id, place), RowLabel{});
  live_bytes_ += place.size;
  live_bytes_ -= before.size;
  const auto item_at = static_cast<std::uint32_t>(item.empty() ? 0 : item.data() - frame_.data());
  if (in_transaction_)
    changes_.push_back({table, id, before, label_before, item_at, static_cast<std::uint32_t>(item.size())});
  if (item.empty()) return;
  if (!before) names_.insert(item);
  if (!place) names_.erase(item);
  labels_.buckets().count_item(item, id.token, RowTotals::of(label_before.content, before.size),
                               RowTotals::of(label.content, place.size));
}

/// Returns the token's lowest unused ordinal.
SlotId Store::free_id(TableId table, Token token) const {
  SlotId id{token};
  index(table).visit_from(id, [&](const Index::Slot& slot) { return slot.id == id && ++id.ordinal != 0; });
  return id;
}

// --- Reading ----------------------------------------------------------------------------------

const Index& Store::index(TableId table) const {
  if (!indexes_.empty() && indexes_.begin()->first == table) return indexes_.begin()->second;  // the rows
  static const Index empty;
  const auto found = indexes_.find(table);
  return found == indexes_.end() ? empty : found->second;
}

std::uint64_t Store::count_slots() const {
  std::uint64_t slots = 0;
  for (const auto& [table, table_index] : indexes_) slots += table_index.size();
  return slots;
}

bool Store::is_in_frame(const Place& place) const {
  const Place frame = frame_place();
  return place.segment == frame.segment && place.offset >= frame.offset;
}

std::span<const Place> Store::places_of(TableId table, std::span<const Token> tokens) {
  auto& [ids, places] = expected_;
  ids.clear();
  for (const Token token : tokens) ids.push_back({token});
  places.resize(ids.size());
  index(table).find_all(ids, places);
  std::erase_if(places, [&](const Place& place) { return !place || is_in_frame(place); });
  return places;
}

void Store::expect(TableId table, std::span<const Token> tokens) {
  const auto places = places_of(table, tokens);
  if (places.size() > 1) log_->fetch(places, false);  // a single read has nothing to overlap with
}

Result<> Store::prefetch(std::span<const Token> tokens) {
  constexpr std::uint64_t bytes_max = 16 * 1024 * 1024;
  const auto places = places_of(rows_table, tokens);
  std::size_t count = 0;
  for (std::uint64_t bytes = 0; count < places.size() && bytes < bytes_max; ++count) bytes += places[count].size;
  return log_->read_ahead(places.first(count), Reader::bulk) ? deferred() : Result<>{};
}

Result<std::optional<Entry>> Store::find(TableId table, const ring::Key& key, Bytes& bytes,
                                         const Engine::OutlineTest& suffices) {
  const auto read_slot = [&](const Index::Slot& slot) -> Result<Entry> {
    if (suffices && slot.place.size >= outlined_bytes_min && !is_in_frame(slot.place)) {
      EntryPieces pieces(*log_, slot, Reader::request);
      if (pieces.key() == key.bytes && pieces.read_outline(bytes) && suffices(bytes))
        return Entry{.table = table, .id = slot.id, .key = key.bytes, .row = bytes};
      if (pieces.is_deferred()) return deferred();
    }
    return view(slot.place, bytes, key.kind == ring::KeyKind::chunk ? Reader::bulk : Reader::request);
  };
  Result<std::optional<Entry>> found;
  index(table).visit_from({key.token}, [&](const Index::Slot& slot) {
    if (slot.id.token != key.token) return false;
    auto entry = read_slot(slot);
    if (entry && entry->key != key.bytes) return true;
    if (entry)
      *found = *entry;
    else
      found = std::unexpected(std::move(entry.error()));
    return false;
  });
  return found;
}

Result<Entry> Store::view(const Place& place, Bytes& bytes, Reader reader) {
  const BytesView cached = log_->cached(place);
  return cached.empty() ? read(place, bytes, reader) : open_entry(place, cached);
}

Result<Entry> Store::read(const Place& place, Bytes& bytes, Reader reader) {
  if (is_in_frame(place))
    bytes.assign(frame_, place.offset - frame_place().offset, place.size);
  else if (auto got = log_->read(place, bytes, reader); !got)
    return std::unexpected(std::move(got.error()));
  return open_entry(place, bytes);
}

}  // namespace starling::storage::log
