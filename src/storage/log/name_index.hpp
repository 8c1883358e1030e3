#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>

#include "base/bytes.hpp"

namespace starling::storage::log {

/// An ordered set of byte strings: the keys of the items. It holds them in small blocks, each name without the bytes
/// that it shares with its predecessor, so neither a bucket's nor a collection's name is repeated.
class NameIndex {
 public:
  /// Both do nothing if the set is as wanted already.
  void insert(BytesView name);
  void erase(BytesView name);

  using Visitor = std::function<bool(std::span<const BytesView> names)>;
  /// Visits the names in [low, high) a block at a time, until `visit` returns false. An empty `high` is no bound.
  void visit(BytesView low, BytesView high, bool reverse, const Visitor& visit) const;

  std::uint64_t size() const { return size_; }
  /// Estimates the memory in use.
  std::uint64_t memory_bytes() const { return memory_bytes_; }

 private:
  struct Block {
    Bytes coded;  ///< of each name, the length that it shares and the rest; the first follows the block's lower bound
    std::uint32_t names{};
    std::uint32_t name_bytes{};  ///< their total size when decoded
  };
  using Blocks = std::map<Bytes, Block, std::less<>>;

  Blocks::iterator add_block(BytesView lower_bound);
  void splice(Block& block, std::size_t from, std::size_t to, BytesView coded);
  void split(Blocks::iterator block);
  void dissolve(Blocks::iterator block);

  Blocks blocks_;  ///< by their lower bounds, of which the first is empty
  std::uint64_t size_{};
  std::uint64_t memory_bytes_{};
};

}  // namespace starling::storage::log
