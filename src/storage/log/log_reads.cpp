// The functions of Log that read entries and frames, from the cache or from segment files.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/prefetch.hpp"
#include "storage/log/file_names.hpp"
#include "storage/log/log.hpp"

namespace starling::storage::log {

Result<> Log::read(const Place& place, Bytes& to) {
  if (const BytesView known = cache_.find(place); !known.empty()) {
    to = known;
    return {};
  }
  // Compactor::resume() reads an entry before it has checked that all segments are there.
  if (!segments_.contains(place.segment))
    return fail(ErrorCode::storage_failed, fmt::format("{} is missing", name_of(segment_prefix, place.segment)));
  const Place piece = place.size < large_bytes ? cache_.on_missed(place.segment, end_of(place.segment)) : Place{};
  if (piece)
    if (auto loaded = load_into_cache(piece); !loaded) return loaded;
  return read_file(place, to);
}

Result<> Log::read_piece(const Place& piece, Bytes& to) {
  to = cache_.find(piece);
  return to.empty() ? read_file(piece, to) : Result<>{};
}

Result<> Log::read_cold(const Place& place, Bytes& to) {
  if (place.size < large_bytes) return read(place, to);
  Segment& segment = segments_.at(place.segment);
  if (auto opened = open_file(segment); !opened) return std::unexpected(std::move(opened.error()));
  const std::shared_ptr<File> file = segment.file;  // another read may close the segment meanwhile
  Bytes bytes = std::exchange(to, {});
  resize_for_overwrite(bytes, place.size);
  auto done = wait_for([&] {
    auto got = file->read(place.offset, bytes);
    file->evict(place.offset, place.size);
    return got;
  });
  to = std::move(bytes);
  return done;
}

/// Prefetching a cached entry costs as much as reading it. So while recent entries were all in the page cache, only a
/// sample is prefetched.
void Log::fetch(std::span<const Place> places) {
  constexpr std::size_t prefetched_bytes_max = 512;
  constexpr std::uint64_t sample = 16;
  for (const Place& place : places) {
    if (const BytesView known = cache_.find(place); !known.empty()) {
      prefetch(known.data(), std::min(known.size(), prefetched_bytes_max));
      continue;
    }
    ++found_in_a_row_;
    if (found_in_a_row_ > sample && found_in_a_row_ % sample != 0) continue;
    const auto file = open_file(segments_.at(place.segment));
    if (!file) return;  // the read will say so
    if ((*file)->fetch(place.offset, place.size)) found_in_a_row_ = 0;
  }
}

Result<> Log::read_file(const Place& place, Bytes& to) {
  resize_for_overwrite(to, place.size);
  const auto file = open_file(segments_.at(place.segment));
  return file ? (*file)->read(place.offset, to) : std::unexpected(file.error());
}

Result<> Log::load_into_cache(Place piece) {
  const std::uint32_t end = end_of(piece.segment);
  piece.size = std::min(piece.size, end - piece.offset);
  Bytes bytes;
  auto got = read_file(piece, bytes);
  if (got) cache_.on_loaded(bytes, end, piece.segment == newest());
  return got;
}

/// At the limit of open files, all but the newest are closed.
void Log::limit_open_files() {
  if (open_files_ < options_.open_files_max) return;
  for (auto& [number, other] : segments_)
    if (number != newest()) other.file.reset();
  open_files_ = 1;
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
