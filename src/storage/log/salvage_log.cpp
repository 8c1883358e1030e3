#include "storage/log/salvage_log.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "base/ensure.hpp"
#include "ring/ring.hpp"
#include "storage/kept_state.hpp"
#include "storage/log/damage.hpp"
#include "storage/log/file_names.hpp"
#include "storage/log/manifest.hpp"
#include "storage/log/row_contexts.hpp"
#include "storage/log/saved_index.hpp"
#include "storage/log/staged_log.hpp"
#include "storage/records.hpp"
#include "storage/transient_records.hpp"

/// A salvage has three phases, and a marker file says which one to resume:
///
///   none            records and partition states are staged; the old log is untouched
///   staging_marker  rows and hints are staged, and each old segment is removed; the file holds the RowContexts
///   install_marker  the staged log is installed
namespace starling::storage::log {

namespace {

constexpr TokenRange every_token{Token{}, Token{~std::uint64_t{0}}};

class LogSalvage {
 public:
  LogSalvage(Files& files, const LogEngineOptions& options) : files_(files), options_(options), staged_(files) {}

  /// Runs the first two phases. Returns the number of rows staged.
  Result<std::uint64_t> run() {
    const auto saved_contexts = read_checksummed(files_, staging_marker);
    if (!saved_contexts && saved_contexts.error().code != ErrorCode::not_found)
      return std::unexpected(saved_contexts.error());
    auto done = locate_damage();
    if (done && !saved_contexts && damage_.damaged.empty()) done = fail(ErrorCode::invalid, "the log is not damaged");
    if (done) done = replay();
    if (done) done = saved_contexts ? resume(*saved_contexts) : stage_metadata();
    if (done) done = stage_segments();
    if (done) done = files_.sync_names();
    // Both describe the old log. They must be gone for good before the staged segments take its names.
    if (done) done = remove_files(files_, {index_prefix, manifest_file});
    if (done) done = files_.sync_names();
    if (done) done = files_.rename(staging_marker, install_marker);
    if (!done) return std::unexpected(std::move(done.error()));
    return rows_;
  }

 private:
  Result<> locate_damage() {
    manifest_ = read_manifest(files_).value_or(Manifest{});
    auto saved = load_index(files_);
    if (!saved) return std::unexpected(std::move(saved.error()));
    auto damage = map_damage(files_, std::max(manifest_.end, saved->proven));
    if (!damage) return std::unexpected(std::move(damage.error()));
    damage_ = *std::move(damage);
    if (is_manifest_damaged(files_) && !damage_.segments.empty()) damage_.damaged.insert(damage_.segments.back());
    indexes_ = std::move(saved->indexes);
    if (saved->start) indexed_to_ = {saved->start->segment, saved->start->offset};
    return {};
  }

  /// Returns the gap that contains or follows `position`.
  const Gap& gap_at(Position position) const { return *std::ranges::upper_bound(damage_.gaps, position, {}, &Gap::to); }

  /// Returns the horizon of an entry. Gaps before the saved index hide nothing: it names each key's newest entry.
  Position horizon_of(const Place& place) const { return gap_at(std::max(place.begin(), indexed_to_)).from; }

  /// Completes the index, and collects the records and partition states.
  Result<> replay() {
    for (const auto& record : manifest_.records) records_[Token{hash64(record.first)}] = record;
    const auto apply = [this](const Place& place, const Entry& entry) {
      if (entry.table.kind == TableId::Kind::states) apply_state(place, entry);
      if (entry.table.kind == TableId::Kind::records) apply_record(place, entry);
      if (place.begin() >= indexed_to_) indexes_[entry.table].set(entry.id, entry.erased ? Place{} : place);
    };
    for (const std::uint32_t segment : damage_.segments)
      if (auto read = visit_intact(files_, segment, apply); !read) return read;
    // Compaction may have moved a baseline behind the states that name it.
    for (const auto& [key, sealed] : states_)
      if (const auto kept = decode_kept(key.first, sealed, &contexts_.baselines()))
        contexts_.add(key.first, key.second, kept->state.seen());
    return {};
  }

  void apply_record(const Place& place, const Entry& entry) {
    const bool is_baseline = entry.key.starts_with(baseline_prefix);
    if (is_baseline) (void)contexts_.baselines().add(unseal_record(entry.key, entry.row).value_or(BytesView()));
    if (is_baseline || place.begin() >= manifest_.end) records_[entry.id.token] = Engine::Record(entry.key, entry.row);
  }

  void apply_state(const Place& place, const Entry& entry) {
    const PartitionId partition{static_cast<std::uint16_t>(entry.id.token.value)};
    if (!unseal(entry.row, partition.value)) return;
    states_[{partition, horizon_of(place)}] = entry.row;
    is_dropping_[partition] = entry.row == encode_going(partition);
  }

  Result<> count_partitions() {
    if (is_dropping_.empty()) return {};
    const BytesView sealed = records_[Token{hash64(ring_record)}].second;
    const auto stored = ring::decode_ring(unseal_record(ring_record, sealed).value_or(BytesView()));
    if (!stored) return fail(ErrorCode::storage_failed, "neither the log nor its manifest has the ring");
    contexts_.set_partitions(stored->partitions());
    return {};
  }

  Result<> open_staged() {
    return staged_.open({.segment_bytes = options_.segment_bytes, .fill_bytes = 0, .seed = options_.seed});
  }

  Result<> stage_metadata() {
    auto done = count_partitions();
    if (done) done = remove_files(files_, {reserve_file_name, free_prefix, damaged_prefix});
    for (const std::uint32_t segment : damage_.obsolete)
      if (done) done = files_.remove(name_of(segment_prefix, segment));
    if (done) done = StagedLog::discard(files_);
    if (done) done = open_staged();
    if (!done) return done;

    // The log is in order of time, so a gap may have held any key.
    Bytes lost = encode_ranges({every_token});
    seal(lost, hash64(lost_ranges_record));
    records_[Token{hash64(lost_ranges_record)}] = {lost_ranges_record, lost};
    records_.erase(Token{hash64(clean_stop_record)});
    for (const auto& [token, record] : records_)
      if (!record.second.empty())
        staged_.add({.table = {TableId::Kind::records}, .id = {token}, .key = record.first, .row = record.second});
    // States start empty. The old `seen` would pass lost rows off as deleted, and the old counter could issue a dot
    // twice. A partition that was being dropped has lost rows on purpose, and keeps its mark.
    for (const auto& [partition, dropping] : is_dropping_) {
      const Bytes state = dropping ? encode_going(partition) : encode_kept(partition, {});
      staged_.add({.table = {TableId::Kind::states}, .id = {Token{partition.value}}, .key = {}, .row = state});
    }
    done = staged_.sync();
    // The contexts come from segments that the next phase removes, so they are saved first.
    return done ? replace_checksummed(files_, staging_marker, contexts_.encode()) : done;
  }

  Result<> resume(BytesView saved_contexts) {
    auto contexts = RowContexts::decode(saved_contexts);
    if (!contexts) return std::unexpected(std::move(contexts.error()));
    contexts_ = *std::move(contexts);
    return open_staged();
  }

  /// Removes segments strictly oldest first, so that a resumed salvage uncovers no replaced entry.
  Result<> stage_segments() {
    ensure(std::ranges::is_sorted(damage_.segments), "segments are salvaged oldest first");
    const auto stage_if_live = [this](const Place& place, const Entry& entry) {
      if (indexes_[entry.table].find(entry.id) == place) stage(place, entry);
    };
    for (const std::uint32_t segment : damage_.segments) {
      auto done = files_.sync_names();
      if (done) done = visit_intact(files_, segment, stage_if_live);
      if (done && damage_.damaged.contains(segment)) done = stage_from_gaps(segment);
      // A crash between the sync and the removal only stages the same entries again.
      if (done) done = staged_.sync();
      if (done) done = retire(segment);
      if (!done) return done;
    }
    return {};
  }

  /// Stages the intact entries of damaged frames, where the saved index locates them.
  Result<> stage_from_gaps(std::uint32_t segment) {
    const auto file = files_.open(name_of(segment_prefix, segment));
    if (!file) return std::unexpected(file.error());
    for (const auto& [table, index] : indexes_)
      index.visit_from({}, [&](const Index::Slot& slot) {
        if (slot.place.segment != segment || slot.place.begin() < gap_at(slot.place.begin()).from) return true;
        Bytes bytes(slot.place.size, '\0');
        BytesView rest = bytes;
        const auto entry = (*file)->read(slot.place.offset, bytes) ? take_entry(rest) : std::nullopt;
        if (entry && entry->id == slot.id) stage(slot.place, *entry);
        return true;
      });
    return {};
  }

  void stage(const Place& place, const Entry& entry) {
    if (entry.table.kind == TableId::Kind::hints) staged_.add(entry);
    if (entry.table.kind != TableId::Kind::rows) return;
    staged_.add(
        {.table = entry.table, .id = entry.id, .key = entry.key, .row = contexts_.fill(entry, horizon_of(place))});
    ++rows_;
  }

  /// Removes a segment, but keeps a damaged one for the operator if the disk has space.
  Result<> retire(std::uint32_t segment) {
    const std::string name = name_of(segment_prefix, segment);
    const bool keep = damage_.damaged.contains(segment) && files_.space().free_bytes > 2 * options_.reserve_bytes;
    return keep ? files_.rename(name, name_of(damaged_prefix, segment)) : files_.remove(name);
  }

  Files& files_;
  const LogEngineOptions& options_;
  StagedLog staged_;
  Manifest manifest_;
  DamageMap damage_;
  Indexes indexes_;
  Position indexed_to_;                                       ///< the saved index reflects the log up to here
  std::map<Token, Engine::Record> records_;                   ///< erased ones are empty
  std::map<PartitionId, bool> is_dropping_;                   ///< for every partition that has a state
  std::map<std::pair<PartitionId, Position>, Bytes> states_;  ///< the last before each horizon
  RowContexts contexts_;
  std::uint64_t rows_{};
};

}  // namespace

Result<Salvage> salvage_log(Files& files, const LogEngineOptions& options) {
  const auto is_staged = has_file(files, install_marker);
  if (!is_staged) return std::unexpected(is_staged.error());
  const auto staged_rows = *is_staged ? Result<std::uint64_t>(0) : LogSalvage(files, options).run();
  auto done = staged_rows ? files.sync_names() : std::unexpected(staged_rows.error());
  if (done) done = StagedLog::install(files);
  if (done) done = files.remove(install_marker);
  if (done) done = files.sync_names();
  if (!done) return std::unexpected(std::move(done.error()));
  return Salvage{.rows = *staged_rows, .lost = {every_token}};
}

}  // namespace starling::storage::log
