#include "redis/lua/arena.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

namespace starling::redis::lua {

namespace {

std::size_t size_class(std::size_t size) { return std::bit_width(std::max<std::size_t>(size, 16) - 1); }

}  // namespace

Arena::~Arena() {
  if (base_) munmap(base_, capacity);
}

bool Arena::map() {
  // Asks for aligned addresses below the kernel's own choice. Trimming a 4 GiB mapping would fail under `ulimit -v`.
  constexpr std::uint64_t alignment = std::uint64_t{1} << 32;
  std::uint64_t hint = 0;
  do {
    void* range = mmap(reinterpret_cast<void*>(hint), capacity, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (range == MAP_FAILED) return false;
    const auto address = reinterpret_cast<std::uintptr_t>(range);
    if (address % alignment == 0) {
      base_ = static_cast<char*>(range);
      return true;
    }
    munmap(range, capacity);
    hint = hint ? hint - alignment : (address / alignment + 1) * alignment;
  } while (hint != 0);
  return false;
}

void* Arena::allocate(std::size_t size) {
  if (size > capacity) return nullptr;
  if (void*& first = blocks_.free[size_class(size)]) return std::exchange(first, *static_cast<void**>(first));
  const std::size_t end = blocks_.extent + (std::size_t{1} << size_class(size));
  return end > capacity ? nullptr : base_ + std::exchange(blocks_.extent, end);
}

void* Arena::resize(void* block, std::size_t old_size, std::size_t size) {
  void* resized = nullptr;
  if (size > 0) {
    if (block && size_class(size) == size_class(old_size)) return block;
    resized = allocate(size);
    if (!resized) return size < old_size ? block : nullptr;  // Lua also shrinks blocks outside protected calls
    if (block) std::memcpy(resized, block, std::min(size, old_size));
  }
  if (block) *static_cast<void**>(block) = std::exchange(blocks_.free[size_class(old_size)], block);
  return resized;
}

void Arena::save() {
  saved_blocks_ = blocks_;
  snapshot_.assign(base_, blocks_.extent);
}

void Arena::restore() {
  constexpr std::size_t kept = std::size_t{4} << 20;
  if (blocks_.extent > kept) madvise(base_ + kept, capacity - kept, MADV_DONTNEED);
  blocks_ = saved_blocks_;
  snapshot_.copy(base_, snapshot_.size());
}

}  // namespace starling::redis::lua
