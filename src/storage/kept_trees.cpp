#include "storage/kept_trees.hpp"

#include <optional>
#include <utility>

#include "base/byte_stream.hpp"
#include "ring/ring.hpp"

namespace starling::storage {

namespace {

constexpr std::size_t tree_bytes_min = 20;

}  // namespace

Bytes encode(const KeptTrees& trees) {
  ByteWriter out(varint_bytes_max);
  out.varint(trees.size());
  for (const auto& [partition, tree] : trees) {
    out.varint(partition.value);
    tree.write(out);
  }
  for (const auto& [partition, tree] : trees) {
    if (!tree.has_deadlines()) continue;
    out.varint(partition.value);
    tree.write_deadlines(out);
  }
  return std::move(out).take();
}

KeptTrees decode_trees(BytesView bytes) {
  ByteReader in(bytes);
  KeptTrees trees;
  for (std::size_t left = in.count(tree_bytes_min); left > 0; --left) {
    const std::uint64_t partition = in.varint();
    auto tree = MerkleTree::read(in);
    if (!tree || partition >= ring::partitions_max) return {};
    trees.emplace(PartitionId{static_cast<std::uint16_t>(partition)}, *std::move(tree));
  }
  while (!in.finished() && !in.failed()) {
    const auto found = trees.find(PartitionId{static_cast<std::uint16_t>(in.varint())});
    if (found == trees.end()) return {};
    found->second.read_deadlines(in);
  }
  return in.finished() ? std::move(trees) : KeptTrees{};
}

}  // namespace starling::storage
