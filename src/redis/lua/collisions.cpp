#include "redis/lua/collisions.hpp"

#include <bit>
#include <cstdint>
#include <cstring>

#include <lua.hpp>

namespace starling::redis::lua {

namespace {

struct HashNode {
  std::uint64_t value[2];
  std::uint32_t key[2];
  int key_type;
  void* next;
};

/// A table of this size rehashes in under 100 ms even if all its keys collide.
constexpr std::size_t harmless_table_bytes = 8192 * sizeof(HashNode);

bool is_large_table(std::size_t size) {
  return size >= harmless_table_bytes && size % sizeof(HashNode) == 0 && std::has_single_bit(size / sizeof(HashNode));
}

}  // namespace

std::size_t CollisionForecast::steps(std::size_t size) const {
  if (size == harmless_table_bytes || !is_large_table(size)) return 0;
  constexpr std::size_t visits_per_step = 4;
  constexpr std::uint32_t ordinary_chain = 64;
  std::size_t visits = 0;
  for (const BytesView table : tables_) {
    std::vector<std::uint32_t> chains(size / sizeof(HashNode) - 1);
    for (std::size_t at = 0; at < table.size(); at += sizeof(HashNode), ++visits) {
      HashNode node{};
      std::memcpy(&node, table.data() + at, sizeof node);
      if (node.key_type != LUA_TNUMBER) continue;
      const std::uint32_t chain = ++chains[(node.key[0] + node.key[1]) % chains.size()];
      if (chain > ordinary_chain) visits += chain;
    }
  }
  return visits / visits_per_step;
}

void CollisionForecast::replace(BytesView old_block, BytesView block) {
  if (is_large_table(old_block.size()))
    std::erase_if(tables_, [&](BytesView table) { return table.data() == old_block.data(); });
  if (old_block.empty() && is_large_table(block.size())) tables_.push_back(block);
}

}  // namespace starling::redis::lua
