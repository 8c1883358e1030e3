#include "storage/log/segment_copy.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

namespace starling::storage::log {

namespace {

constexpr std::size_t huge_page_bytes = 2 * 1024 * 1024;

/// Asks the kernel to merge used memory into huge pages in the background, so that random reads miss the TLB less.
void want_huge_pages(void* memory, std::size_t bytes) {
  if (std::align(huge_page_bytes, huge_page_bytes, memory, bytes))
    madvise(memory, bytes - bytes % huge_page_bytes, MADV_HUGEPAGE);
}

}  // namespace

void SegmentCopy::begin(Bytes memory, std::uint64_t bytes_max) {
  memory_ = std::move(memory);
  memory_.clear();
  memory_.reserve(bytes_max);
  pieces_.assign(1, {});
  last_page_ = 0;
}

void SegmentCopy::add(std::uint64_t offset, BytesView bytes) {
  if (bytes.empty() || memory_.capacity() - memory_.size() < bytes.size()) return;
  const Piece& last = pieces_.back();
  if (offset - last.offset != memory_.size() - last.at) pieces_.push_back({.offset = offset, .at = memory_.size()});
  memory_ += bytes;
}

BytesView SegmentCopy::find(std::uint64_t offset, std::uint64_t size) const {
  const auto next = std::ranges::upper_bound(pieces_, offset, {}, &Piece::offset);
  if (next == pieces_.begin()) return {};
  const Piece& piece = *std::prev(next);
  const std::uint64_t end = next == pieces_.end() ? memory_.size() : next->at;
  const std::uint64_t from = piece.at + (offset - piece.offset);
  return from + size <= end ? BytesView(memory_).substr(from, size) : BytesView();
}

char* SegmentCopy::next_huge_page() {
  void* page = memory_.data() + memory_.size();
  std::size_t left = std::min(memory_.capacity() - memory_.size(), huge_page_bytes / 4);
  if (memory_.capacity() < huge_page_bytes || !std::align(huge_page_bytes, 1, page, left)) return nullptr;
  const auto at = static_cast<std::size_t>(static_cast<char*>(page) - memory_.data());
  return std::exchange(last_page_, at) == at ? nullptr : memory_.data() + at;
}

Bytes SegmentCopy::shrink() {
  if (memory_.size() <= memory_.capacity() / 2) return std::exchange(memory_, Bytes(BytesView(memory_)));
  want_huge_pages(memory_.data(), memory_.size());
  return {};
}

Bytes SegmentCopy::end() {
  pieces_.clear();
  return std::exchange(memory_, {});
}

/// Has no effect before Linux 5.14.
void populate(char* page) { madvise(page, 1, MADV_POPULATE_WRITE); }

}  // namespace starling::storage::log
