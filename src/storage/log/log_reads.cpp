// The functions of Log that read entries and frames, from the cache or from segment files.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/prefetch.hpp"
#include "storage/log/file_names.hpp"
#include "storage/log/log.hpp"

namespace starling::storage::log {

namespace {

/// Returns whether the page cache seems to have the place. A miss makes the kernel read what was asked for, so a large
/// place is judged by one byte.
bool probe(File& file, const Place& place) {
  const bool is_large = place.size >= large_bytes;
  Bytes bytes(is_large ? 1 : place.size, '\0');
  return file.try_read(place.offset + (is_large ? place.size / 2 : 0), bytes).value_or(false);
}

}  // namespace

Result<> Log::read(const Place& place, Bytes& to, Reader reader) {
  if (const BytesView known = cache_.find(place); !known.empty()) {
    to = known;
    return {};
  }
  const auto found = background_.find(place, awaited_);
  if (found && *found) {
    to = **found;
    return {};
  }
  if (found && is_deferred(*found) && defers_reads()) return deferred();
  // Compactor::resume() reads an entry before it has checked that all segments are there.
  const auto segment = segments_.find(place.segment);
  if (segment == segments_.end())
    return fail(ErrorCode::storage_failed, fmt::format("{} is missing", name_of(segment_prefix, place.segment)));
  const auto file = open_file(segment->second);
  if (!file) return std::unexpected(file.error());
  resize_for_overwrite(to, place.size);
  // A background read may have failed long ago, or in another part of its range. Only a new attempt tells.
  if (found || !defers_reads() || !may_lend_files()) return (*file)->read(place.offset, to);
  const bool uncached = reader == Reader::bulk && place.size >= large_bytes && !probe(**file, place);
  const auto got = uncached ? false : (*file)->try_read(place.offset, to);
  if (!got) return std::unexpected(got.error());
  if (*got) return {};
  background_.start({{place, segment->second.file, uncached}}, reader, *awaited_);
  return deferred();
}

bool Log::read_ahead(std::span<const Place> places, Reader reader) {
  constexpr int probed_misses_max = 4;  // after so many in a row, the rest is taken to be on the disk
  if (!defers_reads()) return false;
  std::vector<BackgroundReads::Wanted> wanted;
  bool waits = false;
  int misses = 0;
  for (const Place& place : places) {
    if (!cache_.find(place).empty()) continue;
    if (const auto found = background_.find(place, awaited_)) {
      waits |= is_deferred(*found);
      continue;
    }
    Segment& segment = segments_.at(place.segment);
    if (!open_file(segment) || !may_lend_files()) break;
    const bool is_probed = misses < probed_misses_max;
    misses = is_probed && probe(*segment.file, place) ? 0 : misses + 1;
    if (misses == 0) continue;
    wanted.push_back({place, segment.file, reader == Reader::bulk && (!is_probed || place.size >= large_bytes)});
    waits = true;
  }
  background_.start(std::move(wanted), reader, *awaited_);
  return waits;
}

/// Prefetching a cached entry costs as much as reading it. So while recent entries were all in the page cache, only a
/// sample is prefetched.
void Log::fetch(std::span<const Place> places, bool from_disk) {
  constexpr std::size_t prefetched_bytes_max = 512;
  constexpr std::uint64_t sample = 16;
  for (const Place& place : places) {
    if (const BytesView known = cache_.find(place); !known.empty()) {
      prefetch(known.data(), std::min(known.size(), prefetched_bytes_max));
      continue;
    }
    if (!from_disk) continue;
    ++found_in_a_row_;
    if (found_in_a_row_ > sample && found_in_a_row_ % sample != 0) continue;
    const auto file = open_file(segments_.at(place.segment));
    if (!file) return;  // the read will say so
    if ((*file)->fetch(place.offset, place.size)) found_in_a_row_ = 0;
  }
}

/// At the limit of open files, closes all but the newest and those that are being read.
void Log::limit_open_files() {
  if (open_files_ + 1 < options_.open_files_max) return;
  open_files_ = 0;
  for (auto& [number, other] : segments_) {
    if (number != newest() && other.file.use_count() == 1) other.file.reset();
    open_files_ += other.file ? 1 : 0;
  }
}

Result<File*> Log::open_file(Segment& segment) {
  if (segment.file) return segment.file.get();
  limit_open_files();
  auto file = files_->open(name_of(segment_prefix, segment.head.segment));
  if (!file) return std::unexpected(std::move(file.error()));
  segment.file = *std::move(file);
  ++open_files_;
  return segment.file.get();
}

Result<Log::FrameAt> Log::read_frame(std::uint32_t number, std::uint32_t offset, Bytes& bytes) {
  Segment& segment = segments_.at(number);
  auto done = read({number, offset, frame_header_bytes}, bytes);
  const std::uint32_t size = done ? frame_size(bytes) : 0;
  if (done && size <= segment.end - offset) done = read({number, offset, size}, bytes);
  if (!done) return std::unexpected(std::move(done.error()));
  const auto frame = open_frame(bytes, segment.head.mark);
  if (!frame)
    return fail(ErrorCode::storage_failed,
                fmt::format("{} is damaged at byte {}", name_of(segment_prefix, number), offset));
  return FrameAt{frame->entries, offset + frame->bytes};
}

Result<> Log::check() {
  background_.trim(0);
  Bytes bytes;
  for (auto& [number, segment] : segments_) {
    cache_.forget(number);
    for (std::uint32_t at = head_bytes; at < segment.end;) {
      const auto frame = read_frame(number, at, bytes);
      if (!frame) return std::unexpected(frame.error());
      at = frame->next;
    }
  }
  return {};
}

}  // namespace starling::storage::log
