#include "health/judge/quorums.hpp"

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "ring/domains.hpp"

namespace starling::health {

namespace {

/// Returns by how many the list's usable replicas exceed a quorum. If they fall short, adds the others to `missing`.
std::ptrdiff_t spare_replicas(std::span<const NodeId> list, QuorumLevel level, const auto& is_usable,
                              std::set<NodeId>& missing) {
  const std::size_t needed = std::max(replicas_for({}, list.size()), replicas_for(level, list.size()));
  const auto spare = std::ranges::count_if(list, is_usable) - static_cast<std::ptrdiff_t>(needed);
  if (spare < 0) std::ranges::remove_copy_if(list, std::inserter(missing, missing.end()), is_usable);
  return spare;
}

/// Returns how many machines can fail, the fullest first, before more than `spare` usable replicas are lost.
std::ptrdiff_t spare_machines(const ring::Ring& ring, std::span<const NodeId> list, const auto& is_usable,
                              std::ptrdiff_t spare) {
  std::map<std::string, std::ptrdiff_t> replicas;
  for (const NodeId node : list)
    if (is_usable(node)) ++replicas[machine_of(*ring.find(node))];
  std::ptrdiff_t machines = 0;
  for (; spare > 0; ++machines) {
    const auto fullest = std::ranges::max_element(replicas, {}, [](const auto& entry) { return entry.second; });
    if (fullest->second > spare) break;
    spare -= std::exchange(fullest->second, 0);
  }
  return machines;
}

}  // namespace

std::size_t replicas_for(QuorumLevel level, std::size_t list) {
  switch (level.kind) {
    case QuorumLevel::Kind::one: return 1;
    case QuorumLevel::Kind::all: return list;
    case QuorumLevel::Kind::number: return level.number;
    case QuorumLevel::Kind::standard:
    case QuorumLevel::Kind::quorum: break;
  }
  return list / 2 + 1;
}

Quorums count_quorums(const ring::Ring& ring, const Impairments& impairments, QuorumLevel level) {
  Quorums quorums;
  const std::size_t machines = machine_sizes(ring.members()).size();
  const bool counts_machines = machines > 1 && machines < ring.members().size();
  std::ptrdiff_t tolerated = ring::replicas_max;
  for (std::uint32_t number = 0; number < ring.partitions(); ++number) {
    const PartitionId partition{static_cast<std::uint16_t>(number)};
    const auto pending = ring.stage() == ring::Stage::read_old ? ring.newcomer(partition) : std::nullopt;
    const auto is_up = [&](NodeId node) { return !impairments.down.contains(node); };
    const auto is_complete = [&](NodeId node) { return impairments.is_complete(node, partition); };
    const auto is_full = [&](NodeId node) {
      return is_complete(node) && !impairments.limited.contains(node) && node != pending;
    };

    const auto read = ring.preference_list(partition);
    bool is_lost = spare_replicas(read, level, is_complete, quorums.lost.missing) < 0;
    bool is_unsafe = false;
    for (const auto written : ring.write_lists(partition)) {
      is_lost |= spare_replicas(written, level, is_up, quorums.lost.missing) < 0;
      const std::ptrdiff_t spare = spare_replicas(written, level, is_full, quorums.unsafe.missing);
      is_unsafe |= spare < 0;
      tolerated = std::min(tolerated, counts_machines ? spare_machines(ring, written, is_full, spare) : spare);
      if (planted(Bug::stop_judged_by_one_list)) break;
    }
    quorums.lost.partitions += is_lost ? 1 : 0;
    quorums.degraded += !is_lost && !std::ranges::all_of(read, is_complete) ? 1 : 0;
    quorums.unsafe.partitions += is_unsafe ? 1 : 0;
  }
  quorums.failures_tolerated = static_cast<std::uint32_t>(std::max<std::ptrdiff_t>(tolerated, 0));
  return quorums;
}

}  // namespace starling::health
