#pragma once

#include <cstddef>

namespace starling {

inline constexpr std::size_t prefetch_stride = 64;

/// Starts loading the bytes into the CPU cache.
inline void prefetch(const void* first, std::size_t bytes) {
  const auto* at = static_cast<const char*>(first);
  for (std::size_t offset = 0; offset < bytes; offset += prefetch_stride) __builtin_prefetch(at + offset);
  if (bytes > 0) __builtin_prefetch(at + bytes - 1);
  asm volatile("");  // GCC drops calls of a function that does nothing but prefetch
}

/// Does the same without a loop.
template <class T>
void prefetch_object(const T& object) {
  const auto* at = reinterpret_cast<const char*>(&object);
#pragma GCC unroll 32
  for (std::size_t offset = 0; offset < sizeof(T); offset += prefetch_stride) __builtin_prefetch(at + offset);
  __builtin_prefetch(at + sizeof(T) - 1);
  asm volatile("");
}

}  // namespace starling
