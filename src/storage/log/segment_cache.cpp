#include "storage/log/segment_cache.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "base/release.hpp"
#include "storage/log/entry.hpp"
#include "storage/log/frame.hpp"

namespace starling::storage::log {

BytesView SegmentCache::find(const Place& place) const {
  const auto copy = copies_.find(place.segment);
  return copy == copies_.end() ? BytesView() : copy->second.find(place.offset, place.size);
}

void SegmentCache::on_created(std::uint32_t segment, BytesView head) {
  if (options_.segment_bytes > options_.cache_bytes) return;
  while (bytes_ + options_.segment_bytes > options_.cache_bytes) forget(copies_.begin()->first);
  if (const auto before = copies_.find(segment - 1); before != copies_.end()) recycle(before->second.shrink());
  SegmentCopy& copy = copies_[segment];
  copy.begin(std::exchange(free_, {}), options_.copy_bytes);
  add(copy, 0, head);
}

/// Omits only large entries, because each gap adds a piece that reads must search.
void SegmentCache::on_appended(std::uint32_t segment, std::uint32_t offset, BytesView frame) {
  const auto copy = copies_.find(segment);
  if (copy == copies_.end()) return;
  std::size_t from = 0;
  for (std::size_t at = frame_header_bytes; at + large_bytes <= frame.size();) {
    const std::size_t size = entry_size(frame.substr(at));
    ensure(size > 0, "a frame that the log has written is made of entries");
    const bool is_large = size >= large_bytes;
    if (is_large || at - from >= large_bytes) {  // in parts, since the whole frame may not fit
      add(copy->second, offset + from, frame.substr(from, at - from));
      from = is_large ? at + size : at;
    }
    at += size;
  }
  add(copy->second, offset + from, frame.substr(from));
}

void SegmentCache::forget(std::uint32_t segment) {
  auto copy = copies_.extract(segment);
  if (!copy) return;
  bytes_ -= copy.mapped().bytes();
  recycle(copy.mapped().end());
}

void SegmentCache::resize(std::uint64_t cache_bytes) {
  if (std::exchange(options_.cache_bytes, cache_bytes) <= cache_bytes) return;
  // A copy allocates a whole segment, however little of it is filled.
  while (!copies_.empty() && std::max(bytes_, options_.segment_bytes) > cache_bytes) forget(copies_.begin()->first);
  if (bytes_ + free_.capacity() > cache_bytes) release(free_);
}

char* SegmentCache::next_huge_page(std::uint32_t segment) {
  const auto copy = copies_.find(segment);
  return copy == copies_.end() ? nullptr : copy->second.next_huge_page();
}

void SegmentCache::add(SegmentCopy& copy, std::uint64_t offset, BytesView bytes) {
  const std::uint64_t before = copy.bytes();
  copy.add(offset, bytes);
  bytes_ += copy.bytes() - before;
}

/// Keeps a buffer for the next copy, to avoid fragmenting the heap.
void SegmentCache::recycle(Bytes memory) {
  if (memory.capacity() > free_.capacity()) free_ = std::move(memory);
}

}  // namespace starling::storage::log
