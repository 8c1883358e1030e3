#include "admin/plan/placement_status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "admin/plan/placement.hpp"
#include "membership/node_names.hpp"
#include "ring/balance.hpp"
#include "ring/slices.hpp"

namespace starling::admin {

namespace {

/// Counts the partitions that span fewer of the configured machines than they could.
std::size_t colocated_partitions(const health::Roster& roster) {
  std::vector<ring::Member> members;
  std::map<NodeId, std::string> machine_of;
  for (const ring::Member& member : roster.ring().members())
    machine_of[member.id] = ring::machine_of(members.emplace_back(as_configured(roster, member)));
  const std::size_t machines = ring::machine_sizes(members).size();
  return static_cast<std::size_t>(std::ranges::count_if(roster.ring().parts().present, [&](const auto& list) {
    std::set<std::string_view> spanned;
    for (const NodeId owner : list) spanned.insert(machine_of[owner]);
    return spanned.size() < std::min(list.size(), machines);
  }));
}

std::optional<port::Problem> colocation_problem(const health::Roster& roster) {
  const ring::Ring& ring = roster.ring();
  const std::size_t count =
      ring.settled() && ring.policy().allows(ring::Feature::machines) ? colocated_partitions(roster) : 0;
  if (count == 0) return std::nullopt;
  return port::Problem{
      fmt::format("{} of {} partitions have several replicas on one machine, although there are other machines", count,
                  ring.partitions()),
      changed_labels(roster).empty()
          ? "start any nodes that are down. If the nodes of a machine differ in node.zone, correct that, restart them "
            "and run 'kvcli cluster relabel'"
          : "the ring has not recorded node.machine yet: run 'kvcli cluster relabel', which moves these replicas"};
}

std::optional<std::string> changed_labels_warning(const health::Roster& roster) {
  std::vector<NodeId> nodes;
  for (const ring::Member& configured : changed_labels(roster)) {
    ring::Member recorded = *roster.ring().find(configured.id);
    if (recorded.machine.empty()) recorded.machine = configured.machine;  // see new_machines()
    if (recorded != configured) nodes.push_back(configured.id);
  }
  if (nodes.empty()) return std::nullopt;
  return fmt::format(
      "placement still uses the earlier node.zone, node.machine or node.weight of {}; apply the new "
      "settings with 'kvcli cluster relabel'",
      names_of(roster.membership, nodes));
}

std::optional<std::string> regroup_warning(const ring::Ring& ring) {
  if (!ring.settled() || !ring.policy().allows(ring::Feature::slices) || !ring::is_ungrouped(ring.members()))
    return std::nullopt;
  // Slices gain nothing with fewer machines than replicas, or beside machines of one node.
  const auto sizes = ring::machine_sizes(ring.members());
  const auto shared = std::ranges::count_if(sizes, [](const auto& machine) { return machine.second > 1; });
  const std::uint32_t partners = ring::most_partners(ring.parts().present);
  if (shared < 2 || sizes.size() < ring.replicas() || partners < sizes.size()) return std::nullopt;
  return fmt::format(
      "a node replicates with up to {} others, and would send fewer packets with one partner on each other "
      "machine; see what that moves with 'kvcli cluster regroup --dry-run'",
      partners);
}

/// With one domain, or with fewer than three replicas, nobody expects to survive the loss of a domain.
std::optional<std::string> loss_warning(const ring::Ring& ring, std::string ring::Member::*label,
                                        std::string_view kind) {
  std::set<std::string_view> domains;
  for (const ring::Member& member : ring.members())
    if (!(member.*label).empty()) domains.insert(member.*label);
  if (domains.size() < 2 || !ring.settled()) return std::nullopt;
  for (const std::string_view domain : domains) {
    const auto is_outside = [&](NodeId node) { return ring.find(node)->*label != domain; };
    const auto lost = std::ranges::count_if(ring.parts().present, [&](const auto& list) {
      return list.size() >= 3 && 2 * std::ranges::count_if(list, is_outside) <= std::ssize(list);
    });
    if (lost > 0)
      return fmt::format(
          "the loss of {0} '{1}' would leave {2} of {3} partitions without a majority; to survive the loss of any {0}, "
          "spread the nodes over at least three",
          kind, domain, lost, ring.partitions());
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> domain_loss_warning(const ring::Ring& ring) {
  if (auto warning = loss_warning(ring, &ring::Member::zone, "zone")) return warning;
  return loss_warning(ring, &ring::Member::machine, "machine");
}

std::optional<std::string> deferred_machine_warning(const health::Roster& roster, std::vector<ring::Member> joiners) {
  if (roster.ring().policy().allows(ring::Feature::machines)) return std::nullopt;
  std::vector<ring::Member> nodes = std::move(joiners);
  for (const ring::Member& member : roster.ring().members()) nodes.push_back(as_configured(roster, member));
  for (const auto& [machine, size] : ring::machine_sizes(nodes))
    if (size > 1)
      return fmt::format(
          "several nodes run on machine '{}', but placement ignores node.machine until the upgrade is finished; run "
          "'kvcli cluster upgrade finish', then 'kvcli cluster relabel'",
          machine);
  return std::nullopt;
}

void add_placement(const health::Roster& roster, Instant now, port::StatusReply& status) {
  for (auto& held : held_joins(roster, now)) status.problems.push_back(std::move(held.problem));
  const auto [skew, warnings] = topology::imbalance_of(roster.ring(), node_namer(roster, now));
  for (const auto& problem : {skew, colocation_problem(roster)})
    if (problem) status.problems.push_back(*problem);
  status.warnings.insert(status.warnings.end(), warnings.begin(), warnings.end());
  for (const auto& warning : {deferred_machine_warning(roster, {}), changed_labels_warning(roster),
                              domain_loss_warning(roster.ring()), regroup_warning(roster.ring())})
    if (warning) status.warnings.push_back(*warning);
}

}  // namespace starling::admin
