#include "storage/log/compactor.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "storage/disk_work.hpp"

namespace starling::storage::log {

namespace {

/// Holds the number of the oldest segment that is needed.
constexpr TableId own_table{.kind = TableId::Kind::own};
constexpr SlotId oldest_slot{};

/// Returns the bytes to scan per transaction. A segment overruns its size by its last frame, and must fit the reserve.
std::uint64_t piece_bytes(const Log& log) { return std::min<std::uint64_t>(256 * 1024, log.segment_bytes() / 4); }

/// Consecutive entries of one table, looked up in its index as a batch.
struct Run {
  static constexpr std::size_t size_max = 32;
  std::array<Entry, size_max> entries;
  std::array<SlotId, size_max> ids;
  std::array<std::uint32_t, size_max> bytes{};
  std::size_t size{};
};

Run take_run(BytesView& entries) {
  Run run;
  for (BytesView rest = entries; !rest.empty() && run.size < Run::size_max; entries = rest, ++run.size) {
    const auto entry = take_entry(rest);
    ensure(entry.has_value(), "what a whole frame holds is whole");
    if (run.size > 0 && entry->table != run.entries.front().table) break;
    run.entries[run.size] = *entry;
    run.ids[run.size] = entry->id;
    run.bytes[run.size] = static_cast<std::uint32_t>(entries.size() - rest.size());
  }
  return run;
}

}  // namespace

Result<> Compactor::resume() {
  const Place place = store_.index(own_table).find(oldest_slot);
  // The log itself names its oldest segment. That tells a compacted segment from a lost one.
  if (!place) return store_.log().remove_before(1);
  Bytes bytes;
  const auto entry = store_.read(place, bytes);
  if (!entry) return std::unexpected(entry.error());
  return store_.log().remove_before(static_cast<std::uint32_t>(ByteReader(entry->row).varint()));
}

Result<bool> Compactor::compact(std::uint64_t bytes, bool may_defer) {
  Log& log = store_.log();
  may_defer &= owed_ < 4 * log.segment_bytes();  // beyond that, writes must wait for the disk
  const std::uint64_t repaid = std::min(owed_, bytes);
  owed_ -= repaid;
  for (std::uint64_t left = bytes + repaid; left > 0;) {
    const std::uint32_t segment = log.oldest();
    if (segment == log.newest()) return false;
    if (std::exchange(segment_, segment) != segment) offset_ = head_bytes;
    const auto reached = move_piece(segment, std::min(left, piece_bytes(log)), may_defer);
    if (is_deferred(reached)) {
      owed_ += left;
      break;
    }
    if (!reached) return std::unexpected(reached.error());
    left -= std::min<std::uint64_t>(left, std::max<std::uint64_t>(*reached - offset_, head_bytes));
    offset_ = *reached;
    if (offset_ < log.end_of(segment)) continue;
    // The copies and the new oldest segment number must be durable before the removal.
    auto gone = store_.sync();
    if (gone) gone = log.remove_before(segment + 1);
    if (!gone) return std::unexpected(std::move(gone.error()));
    ++disk_work.compacted_segments;
  }
  return true;
}

/// Copies the live entries of the next `bytes` in one transaction. Returns the offset reached.
Result<std::uint32_t> Compactor::move_piece(std::uint32_t segment, std::uint64_t bytes, bool may_defer) {
  Log& log = store_.log();
  ensure(segment == log.oldest(), "an erasure is dropped only when no older segment can hold its key");
  ensure(segment < log.newest(), "copies go to another segment than the one that is removed");
  std::uint32_t at = offset_;
  Bytes buffer;
  auto done = store_.begin();
  while (done && at < log.end_of(segment) && at - offset_ < bytes) {
    const auto frame = read_frame(at, buffer, may_defer);
    if (is_deferred(frame) && at != offset_) break;
    // A large frame is copied on its own. Otherwise it would grow with every pass.
    if (frame && at != offset_ && frame->next - at > piece_bytes(log)) break;
    done = frame ? move(*frame, segment, at) : std::unexpected(frame.error());
    if (done) at = frame->next;
  }
  // The segment is given up in the frame of its last copies, so no crash can keep the one without the other.
  if (done && at >= log.end_of(segment))
    done = store_.write({.table = own_table, .id = oldest_slot, .key = {}, .row = encode_varint(segment + 1)});
  if (done) done = store_.commit();
  if (!done) store_.rollback();
  if (!done) return std::unexpected(std::move(done.error()));
  return at;
}

Result<Log::FrameAt> Compactor::read_frame(std::uint32_t offset, Bytes& buffer, bool may_defer) {
  constexpr std::uint32_t read_ahead_bytes = 4 * 1024 * 1024;
  Log& log = store_.log();
  AwaitedReads reads;
  log.defer_reads(may_defer ? &reads : nullptr);
  auto frame = log.read_frame(segment_, offset, buffer);
  const Place ahead{segment_, offset, std::min(log.end_of(segment_) - offset, read_ahead_bytes)};
  if (is_deferred(frame)) log.read_ahead({&ahead, 1}, Reader::bulk);
  log.defer_reads(nullptr);
  return frame;
}

Result<> Compactor::move(const Log::FrameAt& frame, std::uint32_t segment, std::uint32_t offset) {
  offset += frame_header_bytes;
  for (BytesView rest = frame.entries; !rest.empty();) {
    const Run run = take_run(rest);
    std::array<Place, Run::size_max> newest;
    store_.index(run.entries.front().table).find_all({run.ids.data(), run.size}, newest);
    std::uint64_t copied = 0;
    for (std::size_t i = 0; i < run.size; offset += run.bytes[i++]) {
      // On replay the last entry of a key wins. Copying any but the indexed entry would undo a later write.
      if (newest[i].segment != segment || newest[i].offset != offset) continue;
      if (auto written = store_.write(run.entries[i]); !written) return written;
      copied += run.bytes[i];
    }
    disk_work.compacted_bytes += copied;
  }
  return {};
}

}  // namespace starling::storage::log
