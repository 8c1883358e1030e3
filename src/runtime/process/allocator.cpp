#include "runtime/process/allocator.hpp"

#include <fmt/format.h>
#include <malloc.h>
#include <sys/types.h>

#include <cstddef>

/// Of jemalloc, where the program is linked with it: its options, and the call that changes them. With huge pages
/// a look at a random key misses the TLB less often. Debian's kernel gives them unasked, many others only on request.
/// Threads cache blocks of up to 128 KiB, so that a value of that size reuses memory that the processor has cached.
/// The threads that read the disk share a few arenas, since each takes several huge pages.
extern "C" {
const char* malloc_conf = "oversize_threshold:0,thp:always,lg_tcache_max:17,narenas:4";
[[gnu::weak]] int mallctl(const char* name, void* before, std::size_t* before_size, void* after,
                          std::size_t after_size);
}

namespace starling::runtime {

namespace {

constexpr std::uint64_t scarce_memory_bytes = 1ULL << 30;
constexpr Duration burst_ends_after = 10s;

template <class T>
T read_allocator_setting(const char* name) {
  T value{};
  std::size_t size = sizeof value;
  mallctl(name, &value, &size, nullptr, 0);
  return value;
}

/// Sets how long all arenas keep freed pages: not at all, or as configured.
void set_decay(bool at_once) {
  if (mallctl == nullptr) return;
  ssize_t decay_ms = at_once ? 0 : read_allocator_setting<ssize_t>("opt.dirty_decay_ms");
  mallctl("arenas.dirty_decay_ms", nullptr, nullptr, &decay_ms, sizeof decay_ms);  // of those created later
  const auto arenas = read_allocator_setting<unsigned>("arenas.narenas");
  for (unsigned arena = 0; arena < arenas; ++arena)
    mallctl(fmt::format("arena.{}.dirty_decay_ms", arena).c_str(), nullptr, nullptr, &decay_ms, sizeof decay_ms);
}

}  // namespace

/// Values of some hundred KiB come and go all the time. By itself glibc gets fresh pages from the kernel for each of
/// them, which takes several times as long as all that is done with the bytes. jemalloc does the same from 8 MiB of
/// free memory on. Without that threshold it gives back what has not been used for ten seconds.
void keep_freed_memory() {
  std::size_t never = SIZE_MAX;  // its first arena is made before `malloc_conf` counts
  if (mallctl != nullptr) mallctl("arena.0.oversize_threshold", nullptr, nullptr, &never, sizeof never);
#ifdef __GLIBC__
  mallopt(M_MMAP_THRESHOLD, 32 * 1024 * 1024);
  mallopt(M_TRIM_THRESHOLD, 32 * 1024 * 1024);
#endif
}

FreedMemory::FreedMemory(std::uint64_t memory_limit) : is_scarce_(memory_limit < scarce_memory_bytes) {
  if (is_scarce_) set_decay(true);
}

void FreedMemory::update(bool in_burst, Instant now) {
  if (is_scarce_) return;
  if (in_burst) {
    if (!last_burst_) set_decay(true);
    last_burst_ = now;
  } else if (last_burst_ && now - *last_burst_ >= burst_ends_after) {
    last_burst_.reset();
    set_decay(false);
  }
}

}  // namespace starling::runtime
