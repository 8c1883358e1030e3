#include "topology/imbalance.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/node_name.hpp"
#include "ring/skew.hpp"

namespace starling::topology {

namespace {

constexpr double skew_noticeable = 1.6;
/// Below this, one replica more or less changes a node's load by over an eighth.
constexpr std::size_t replicas_per_node_min = 8;

/// Returns, for example, "node 'n1' (zone 'a', machine 'db-1')".
std::string labelled(const ring::Member& member, const NameOf& name_of) {
  return fmt::format("node '{}' ({}{}{})", name_of(member.id),
                     member.zone.empty() ? "no zone" : "zone '" + member.zone + "'",
                     member.machine.empty() ? "" : ", machine '" + member.machine + "'",
                     member.weight == 1 ? "" : fmt::format(", weight {}", member.weight));
}

/// Returns the command that overrides a hold. It names the machine if several of its nodes join.
std::string forced_join(const ring::Member& joiner, std::span<const ring::Member> members, const NameOf& name_of) {
  const auto joins_too = [&](const ring::Member& other) {
    return other.id != joiner.id && other.standing == ring::Standing::joining && share_machine(other, joiner);
  };
  return fmt::format("'kvcli cluster join {} --allow-skew'", std::ranges::any_of(members, joins_too)
                                                                 ? std::string(machine_prefix) + joiner.machine
                                                                 : name_of(joiner.id));
}

port::Problem hold_problem(const ring::Ring& ring, const ring::Overload& overload,
                           std::span<const ring::Member> members, const NameOf& name_of) {
  const ring::Member& joiner = overload.joiner.member;
  const bool new_zone = std::ranges::count(ring.members(), joiner.zone, &ring::Member::zone) == 0;
  const std::string_view domain = new_zone ? "zone" : "machine";
  return {fmt::format("the join of {0} is held: it would get {1:.0f} of {2} partitions and the members {3:.0f} each, "
                      "because replicas are spread over {4}s and too few nodes have the same node.{4}",
                      labelled(joiner, name_of), overload.joiner.fraction * ring.partitions(), ring.partitions(),
                      overload.others * ring.partitions(), domain),
          fmt::format(
              "correct its {} and restart it. To add a new {}, let its nodes join together, or accept the load with {}",
              new_zone ? "node.zone" : "node.machine or node.count", domain, forced_join(joiner, members, name_of))};
}

port::Problem skew_problem(const ring::Ring& ring, const ring::Share& light, const ring::Share& heavy,
                           const NameOf& name_of) {
  return {
      fmt::format("the load is skewed: {} gets {:.0f} of {} partitions and {} gets {:.0f}{}, because spreading "
                  "replicas over zones, machines and nodes comes before weights",
                  labelled(heavy.member, name_of), heavy.fraction * ring.partitions(), ring.partitions(),
                  labelled(light.member, name_of), light.fraction * ring.partitions(),
                  light.member.weight == heavy.member.weight ? "" : ", out of proportion to their weights"),
      "give all zones and machines a similar total weight. If machines differ in node.count, make it equal. Otherwise "
      "add nodes, or correct node.zone, node.machine or node.weight, restart those nodes and run 'kvcli cluster "
      "relabel'"};
}

std::optional<std::string> partition_count_warning(const ring::Ring& ring, std::size_t nodes) {
  const std::size_t replicas = ring.partitions() * std::min<std::size_t>(ring.replicas(), nodes);
  if (replicas >= replicas_per_node_min * nodes || replicas % nodes == 0) return std::nullopt;
  const std::uint32_t better = ring::partitions_for(nodes, ring.replicas());
  return fmt::format("{} partitions limit the balance of {} nodes: equal nodes get {} or {} each; {}",
                     ring.partitions(), nodes, replicas / nodes, replicas / nodes + 1,
                     better > ring.partitions()
                         ? fmt::format("the number is fixed at creation, so allow for the larger share, or move the "
                                       "data to a new cluster with cluster.partitions = {}",
                                       better)
                         : "allow for the larger share");
}

/// Returns the machines whose nodes name different zones. That is harmless if there is only one machine.
std::set<std::string> split_machines(std::span<const ring::Member> members) {
  std::map<std::string_view, std::string_view> zone_of;
  std::set<std::string> split;
  for (const ring::Member& member : members) {
    if (member.machine.empty() || member.standing == ring::Standing::leaving) continue;
    if (zone_of.emplace(member.machine, member.zone).first->second != member.zone) split.insert(member.machine);
  }
  if (zone_of.size() == 1) split.clear();
  return split;
}

std::string split_fault(std::string_view machine) {
  return fmt::format("the nodes of machine '{}' differ in node.zone, so it can get several replicas of a partition",
                     machine);
}

}  // namespace

std::string as_message(const port::Problem& problem) { return problem.what + "; " + problem.advice; }

std::vector<HeldJoin> held_joins(const ring::Ring& ring, std::vector<ring::Member> members, const NameOf& name_of) {
  std::vector<HeldJoin> held;
  const std::vector<ring::Member> all = members;
  const auto split = split_machines(members);
  std::erase_if(members, [&](const ring::Member& node) {
    const auto beside = [&](const ring::Member& member) { return share_machine(member, node); };
    if (!split.contains(node.machine) || ring.find(node.id) != nullptr || std::ranges::any_of(ring.members(), beside))
      return false;
    held.push_back({node.id,
                    {fmt::format("the join of {} is held: {}", labelled(node, name_of), split_fault(node.machine)),
                     fmt::format("give them one zone, restart them and run 'kvcli cluster relabel', or accept that "
                                 "with {}",
                                 forced_join(node, all, name_of))}});
    return true;
  });
  // Holding some nodes raises the load of the others.
  for (;;) {
    const auto overloaded = ring::overloaded_joiners(ring.members(), members, ring.replicas());
    if (overloaded.empty()) return held;
    for (const ring::Overload& overload : overloaded) {
      held.push_back({overload.joiner.member.id, hold_problem(ring, overload, all, name_of)});
      std::erase(members, overload.joiner.member);
    }
  }
}

std::vector<std::string> Imbalance::messages() const {
  std::vector<std::string> all = warnings;
  if (skew) all.insert(all.begin(), as_message(*skew));
  return all;
}

Imbalance imbalance_of(const ring::Ring& ring, const NameOf& name_of) {
  Imbalance found;
  const auto shares = ring::shares_of(ring.members(), ring.replicas());
  if (shares.size() <= ring.replicas()) return found;
  const auto load = [](const ring::Share& share) { return share.fraction / share.member.weight; };
  const auto [light, heavy] = std::ranges::minmax_element(shares, {}, load);
  if (load(*heavy) > ring::skew_max * load(*light))
    found.skew = skew_problem(ring, *light, *heavy, name_of);
  else if (load(*heavy) > skew_noticeable * load(*light))
    found.warnings.push_back(as_message(skew_problem(ring, *light, *heavy, name_of)));
  else if (shares.front().member.zone.empty() && !shares.back().member.zone.empty())
    found.warnings.push_back(fmt::format(
        "node '{}' has no zone while others have one, so it counts as a separate zone; set its node.zone, restart it "
        "and run 'kvcli cluster relabel'",
        name_of(shares.front().member.id)));
  for (const std::string& machine : split_machines(ring.members()))
    found.warnings.push_back(split_fault(machine) +
                             "; give them one zone, restart them and run 'kvcli cluster relabel'");
  if (auto warning = partition_count_warning(ring, shares.size())) found.warnings.push_back(*std::move(warning));
  return found;
}

}  // namespace starling::topology
