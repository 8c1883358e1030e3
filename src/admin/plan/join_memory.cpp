#include "admin/plan/join_memory.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "health/observe/disk_watch.hpp"
#include "ring/domains.hpp"

namespace starling::admin {

namespace {

/// Estimates the keys of the cluster, without their copies, from the members that have reported.
std::uint64_t estimate_keys(const health::Roster& roster, Instant now) {
  std::uint64_t keys = 0, partitions = 0;
  for (const ring::Member& member : roster.ring().members()) {
    const wire::Reach* report = roster.reaches.report_of(member.id, now);
    if (report == nullptr || !report->usage) continue;
    keys += std::max(report->usage->keys, report->usage->index_entries);
    partitions += roster.ring().partitions_of(member.id).size();
  }
  return partitions == 0 ? 0 : keys * roster.ring().partitions() / partitions;
}

/// Estimates the keys of one of a machine's `node_count` nodes, after the joins.
std::uint64_t keys_of_joiner(const ring::Ring& ring, std::uint64_t keys, std::size_t joiners,
                             std::uint32_t node_count) {
  // Given enough machines, none holds two copies of a key.
  const std::uint64_t most = ring::machine_sizes(ring.members()).size() >= ring.replicas() ? keys / node_count : keys;
  return std::min(most, keys * ring.replicas() / (ring.members().size() + joiners));
}

}  // namespace

std::vector<topology::HeldJoin> joins_without_memory(const health::Roster& roster, const topology::Intent& intent,
                                                     Instant now) {
  std::vector<topology::HeldJoin> held;
  for (const wire::JoinAsk& ask : roster.waiting(now)) {
    if (ask.node_count <= 1 || !ask.usage || std::ranges::count(intent.come, ask.node, &ring::Member::id) == 0)
      continue;
    if (std::ranges::count(intent.come, ask.machine, &ring::Member::machine) >= ask.node_count)
      continue;  // a new machine
    wire::Usage usage = *ask.usage;
    usage.index_entries +=
        keys_of_joiner(roster.ring(), estimate_keys(roster, now), intent.come.size(), ask.node_count);
    if (!health::is_index_nearly_full(usage)) continue;
    held.push_back({ask.node,
                    {fmt::format("node '{}' waits to join, because its machine lacks the memory to take about {} keys "
                                 "while the older nodes still hold theirs",
                                 ask.name, usage.index_entries),
                     "give the machine more memory, add a machine first, or lower node.count again"}});
  }
  return held;
}

}  // namespace starling::admin
