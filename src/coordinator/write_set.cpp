#include "coordinator/write_set.hpp"

#include <algorithm>
#include <utility>

namespace starling::coordinator {

Result<WriteSet> write_set(const ring::Ring& ring, PartitionId partition, NodeId self, port::QuorumLevel w) {
  const auto reads = static_cast<std::uint32_t>(ring.preference_list(partition).size());
  auto needed = resolve(w, w, reads);
  if (!needed) return std::unexpected(std::move(needed.error()));
  const auto replicas = ReplicaSet::of_writes(ring, partition, self);
  if (ring.settled()) return WriteSet{replicas, Quorum(reads, *needed)};
  const auto electorate = [&](std::span<const NodeId> list) {
    const auto size = static_cast<std::uint32_t>(list.size());
    // Lists may differ in length: what the longer one can give, the shorter one gives whole.
    port::QuorumLevel level = w;
    if (level.kind == port::QuorumLevel::Kind::number) level.number = std::min(level.number, size);
    return Quorum::Electorate{replicas.places_of(list), *resolve(level, level, size)};
  };
  const auto lists = ring.write_lists(partition);
  return WriteSet{replicas, Quorum(replicas.size(), electorate(lists[0]), electorate(lists[1]))};
}

}  // namespace starling::coordinator
