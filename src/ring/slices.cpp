#include "ring/slices.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

namespace starling::ring {

namespace {

using ZoneAndMachine = std::pair<std::string_view, std::string_view>;

/// Returns each partition's position in the line. Fibonacci hashing separates neighbours, so that a scan keeps all of a
/// machine's nodes busy. A different order would move the data of existing clusters.
std::vector<std::uint32_t> line_positions(std::size_t partitions) {
  std::vector<std::uint32_t> line(partitions), positions(partitions);
  std::iota(line.begin(), line.end(), 0U);
  std::ranges::sort(line, {}, [](std::uint32_t partition) { return partition * 0x9e3779b9U; });
  for (std::uint32_t position = 0; position < partitions; ++position) positions[line[position]] = position;
  return positions;
}

/// Returns the median position of each owner's partitions.
std::map<NodeId, std::uint32_t> median_positions(const Assignment& lists) {
  const auto positions = line_positions(lists.size());
  std::map<NodeId, std::vector<std::uint32_t>> owned;
  for (std::size_t partition = 0; partition < lists.size(); ++partition)
    for (const NodeId owner : lists[partition]) owned[owner].push_back(positions[partition]);
  std::map<NodeId, std::uint32_t> medians;
  for (auto& [owner, all] : owned) {
    std::ranges::sort(all);
    medians[owner] = all[all.size() / 2];
  }
  return medians;
}

/// Numbers both sequences as one, each spread evenly over its length.
void interleave(std::span<Member* const> placed, std::span<Member* const> added) {
  for (std::uint32_t i = 0, j = 0; i < placed.size() || j < added.size();) {
    Member* next = (2 * i + 1) * added.size() <= (2 * j + 1) * placed.size() ? placed[i++] : added[j++];
    next->slice = i + j;
  }
}

}  // namespace

Slices::Slices(std::span<const Member> members, const Domains& domains, std::uint32_t partitions, std::uint32_t length)
    : positions_(line_positions(partitions)), slices_(members.size(), {.end = partitions}) {
  if (length == 1) return;  // no node has a partner
  for (const Domain& machine : domains.machines) {
    if (!has_slices(members.subspan(machine.first, machine.size()))) continue;
    std::uint64_t weight = 0;
    for (std::size_t member = machine.first; member < machine.end; ++member) {
      slices_[member].first = partitions * weight / machine.weight;
      weight += members[member].weight;
      slices_[member].end = partitions * weight / machine.weight;
    }
  }
}

bool has_slices(std::span<const Member> members) {
  return std::ranges::any_of(members, [](const Member& member) { return member.slice != 0; });
}

bool has_shared_machine(std::span<const Member> members) {
  std::set<ZoneAndMachine> seen;
  return std::ranges::any_of(members, [&](const Member& member) {
    return member.standing != Standing::joining && !member.machine.empty() &&
           !seen.emplace(member.zone, member.machine).second;
  });
}

void number_slices(std::span<Member> members, const Assignment& present) {
  std::map<ZoneAndMachine, std::vector<Member*>> machines;
  for (Member& member : members)
    if (!member.machine.empty()) machines[{member.zone, member.machine}].push_back(&member);

  auto medians = median_positions(present);
  const auto is_new = [](const Member* member) { return member->standing == Standing::joining && member->slice == 0; };
  for (auto& [machine, nodes] : machines) {
    if (nodes.size() < 2) continue;
    std::ranges::sort(nodes, {}, [&](const Member* member) {
      return std::tuple(is_new(member), member->slice, medians[member->id], member->id);
    });
    const auto first_new = std::ranges::find_if(nodes, is_new);
    interleave({nodes.begin(), first_new}, {first_new, nodes.end()});
  }
}

}  // namespace starling::ring
