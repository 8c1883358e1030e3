#pragma once

#include <cstddef>
#include <vector>

#include "base/bytes.hpp"

namespace starling::redis::lua {

/// Prices the rehashing of large tables in advance. Numeric keys can be chosen to collide only at a table's next size;
/// Lua then spends seconds within one instruction, where neither hook nor allocator can stop it.
///
/// This reads the private layout of Lua 5.1's hash nodes, and recognises their blocks by size. A block that is mistaken
/// for one only changes the price.
class CollisionForecast {
 public:
  /// Returns the steps for moving the keys of any large table into a new block of this size.
  std::size_t steps(std::size_t size) const;
  /// Records that a block was allocated, resized or freed. An absent block is empty.
  void replace(BytesView old_block, BytesView block);

 private:
  std::vector<BytesView> tables_;
};

}  // namespace starling::redis::lua
