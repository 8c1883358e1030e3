#include "admin/plan/change_warnings.hpp"

#include <fmt/format.h>

#include "admin/plan/change_checks.hpp"
#include "admin/plan/machine_changes.hpp"
#include "admin/plan/placement_status.hpp"
#include "membership/node_names.hpp"

namespace starling::admin {

namespace {

using Kind = port::ChangeRequest::Kind;

std::string on_few_members(std::size_t members, std::uint32_t replicas) {
  if (members == 1)
    return fmt::format("one member is left: each key is on 1 node instead of {}, and is lost with it", replicas);
  return fmt::format(
      "{} members are left: each key is on {} nodes instead of {}, and if {} cannot be reached, reads and writes at a "
      "majority fail",
      members, members, replicas, members == 2 ? "one of them" : "half of them");
}

}  // namespace

std::vector<std::string> warnings_on(const health::Roster& roster, Kind kind, const topology::Intent& intent) {
  std::vector<std::string> warnings;
  if (kind == Kind::remove)
    for (const NodeId node : intent.go)
      if (roster.membership.reachable(node) && !roster.membership.suspected(node))
        warnings.push_back(
            fmt::format("{} is alive, and 'remove' is for members that are dead: it will hand over its data and exit. "
                        "To keep it, run 'kvcli cluster abort' while the change is in its first stage",
                        name_of(roster.membership, node)));
  const ring::Ring& ring = roster.ring();
  const std::size_t left = members_staying(ring, intent);
  if (left > 0 && left < ring.members().size() && left < ring.replicas())
    warnings.push_back(on_few_members(left, ring.replicas()));
  const std::size_t replicas = intent.replicas != 0 ? intent.replicas : ring.replicas();
  const std::size_t machines = machines_per_key(ring, intent);
  const bool worsens = machines < machines_per_key(ring, {}) || replicas > ring.replicas();
  if (worsens && machines < replicas && left >= replicas)
    warnings.push_back(
        fmt::format("with fewer than {} machines, one machine will hold several replicas of a key", replicas));
  if (intent.replicas == 1) warnings.emplace_back("with 1 replica, the loss of any node loses its keys");
  if (intent.replicas == 2)
    warnings.emplace_back("with 2 replicas, reads and writes at a majority fail for some keys while any node is down");
  if (auto warning = deferred_machine_warning(roster, intent.come)) warnings.push_back(*std::move(warning));
  return warnings;
}

}  // namespace starling::admin
