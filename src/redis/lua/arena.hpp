#pragma once

#include <array>
#include <cstddef>

#include "base/bytes.hpp"

namespace starling::redis::lua {

/// Holds all memory of a Lua state, so that copying back a snapshot undoes a script. It begins at a multiple of 2^32:
/// Lua hashes tables and functions by the low 32 bits of their addresses, which must be equal in every process.
class Arena {
 public:
  static constexpr std::size_t capacity = std::size_t{64} << 20;

  Arena() = default;
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;
  ~Arena();

  /// Reserves the address range. Returns false if the system refuses.
  bool map();
  /// Allocates, resizes or frees a block, as `lua_Alloc` does. Returns null if the arena is full.
  void* resize(void* block, std::size_t old_size, std::size_t size);

  void save();
  /// Goes back to the saved contents, and returns a large script's pages to the system.
  void restore();

 private:
  struct Blocks {
    std::size_t extent{};          ///< of all blocks, free ones included
    std::array<void*, 64> free{};  ///< a linked list for each power of two
  };

  void* allocate(std::size_t size);

  char* base_{};
  Blocks blocks_;
  Blocks saved_blocks_;
  Bytes snapshot_;
};

}  // namespace starling::redis::lua
