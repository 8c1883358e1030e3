#include "ring/domains.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace starling::ring {

namespace {

std::vector<Domain> group_adjacent(std::span<const Member> members, bool (*together)(const Member&, const Member&)) {
  std::vector<Domain> domains;
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (i == 0 || !together(members[i - 1], members[i])) domains.push_back({.first = i});
    domains.back().end = i + 1;
    domains.back().weight += members[i].weight;
  }
  return domains;
}

std::vector<std::size_t> index_by_member(std::span<const Domain> domains) {
  std::vector<std::size_t> index;
  for (std::size_t i = 0; i < domains.size(); ++i) index.resize(domains[i].end, i);
  return index;
}

}  // namespace

std::string machine_of(const Member& member) { return member.machine.empty() ? to_string(member.id) : member.machine; }

std::map<std::string, std::size_t> machine_sizes(std::span<const Member> members) {
  std::map<std::string, std::size_t> sizes;
  for (const Member& member : members)
    if (member.standing != Standing::leaving) ++sizes[machine_of(member)];
  return sizes;
}

void sort_by_domain(std::span<Member> members) {
  std::ranges::sort(
      members, {}, [](const Member& member) { return std::tie(member.zone, member.machine, member.slice, member.id); });
}

Domains::Domains(std::span<const Member> members, std::uint32_t length)
    : zones(group_adjacent(members, [](const Member& a, const Member& b) { return a.zone == b.zone; })),
      machines(group_adjacent(members, share_machine)) {
  if (machines.size() < length)
    zones = std::exchange(machines, group_adjacent(members, [](const Member&, const Member&) { return false; }));
  zone_of = index_by_member(zones);
  machine_of = index_by_member(machines);
}

}  // namespace starling::ring
