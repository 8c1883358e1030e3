#pragma once

#include <cstddef>

namespace starling {

/// Starts loading the bytes into the CPU cache.
inline void prefetch(const void* first, std::size_t bytes) {
  constexpr std::size_t line_bytes = 64;
  const auto* at = static_cast<const char*>(first);
  for (std::size_t offset = 0; offset < bytes; offset += line_bytes) __builtin_prefetch(at + offset);
  if (bytes > 0) __builtin_prefetch(at + bytes - 1);
  asm volatile("");  // GCC drops calls of a function that does nothing but prefetch
}

}  // namespace starling
