#include "health/judge/can_stop.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "base/planted.hpp"
#include "health/judge/settings.hpp"
#include "health/observe/machines.hpp"
#include "membership/node_names.hpp"
#include "topology/intent.hpp"

namespace starling::health {

namespace {

/// Each of its checks returns why the stop is unsafe, or an empty string.
class Stop {
 public:
  Stop(const Roster& roster, std::set<NodeId> nodes, bool is_ring_changing, Instant now)
      : roster_(roster),
        nodes_(std::move(nodes)),
        is_ring_changing_(is_ring_changing),
        now_(now),
        after_(roster.impairments(now)) {
    after_.down.insert(nodes_.begin(), nodes_.end());
  }

  /// The other checks count replicas by this node's ring, so no member may have a different or later one.
  std::string check_ring() const {
    if (!roster_.book.conflicts().empty()) return "the members have different rings: see 'kvcli status'";
    for (const ring::Member& member : roster_.ring().members())
      if (const auto* report = roster_.reaches.report_of(member.id, now_);
          report && (report->ring_pending || report->epoch > roster_.book.epoch()))
        return "the members are deciding on a new ring: ask again";
    return {};
  }

  std::string check_others() const { return describe_others(after_.members()); }

  std::string check_majorities() const { return check(roster_.ring(), {}, ""); }

  /// The asked node may be the only one that still reaches all others.
  std::string check_connections() const {
    for (const auto& [node, missed] : roster_.reaches.told(roster_.view(now_))) {
      std::vector<NodeId> cut = missed;
      std::erase_if(cut, [&](NodeId other) { return after_.down.contains(other); });
      if (nodes_.contains(node) || cut.empty()) continue;
      Impairments theirs = after_;
      theirs.down.insert(cut.begin(), cut.end());
      if (count_quorums(roster_.ring(), theirs).unsafe.partitions > 0)
        return fmt::format("{} would lack a quorum, because it does not reach {}", name_of(roster_.membership, node),
                           names_of(roster_.membership, cut));
    }
    return {};
  }

  std::string check_levels() const {
    for (const auto& [r, w, source] : default_levels(roster_, now_))
      for (const QuorumLevel level : {r, w})
        if (auto why = check(roster_.ring(), level, " for " + source); !why.empty()) return why;
    return {};
  }

  /// The next change of a series can begin before the members notice the stop.
  std::string check_later_rings() const {
    if (!is_ring_changing_ || planted(Bug::stop_judged_by_one_list)) return {};
    for (const ring::Ring& later : topology::series_from(roster_.ring(), topology::away(roster_.view(now_))))
      if (auto why = check(later, {}, " once the ring has changed"); !why.empty()) return why;
    return {};
  }

  std::vector<std::string> warnings() const {
    std::vector<std::string> found;
    std::vector<NodeId> older;
    const auto absent = after_.members();
    std::size_t present = 0;
    for (const ring::Member& member : roster_.ring().members()) {
      if (absent.contains(member.id)) continue;
      present += member.standing == ring::Standing::active ? 1 : 0;
      if (!roster_.membership.supports(member.id, ring::Feature::health_reports)) older.push_back(member.id);
    }
    if (2 * present <= roster_.ring().members().size())
      found.emplace_back(
          "the ring may lack a majority of its members meanwhile, so start these nodes with their present disks");
    if (!older.empty())
      found.push_back("releases before 0.5.0 do not tell others that they are recovering: check 'kvcli status' at " +
                      names_of(roster_.membership, older));
    return found;
  }

 private:
  std::string describe_others(std::set<NodeId> impaired) const {
    std::erase_if(impaired, [&](NodeId node) { return nodes_.contains(node); });
    return describe_impaired(roster_, after_, impaired);
  }

  std::string check(const ring::Ring& ring, QuorumLevel level, std::string_view when) const {
    const Shortfall unsafe = count_quorums(ring, after_, level).unsafe;
    if (unsafe.partitions == 0) return {};
    std::string cause = describe_others(unsafe.missing);
    const std::size_t replicas = std::min(ring.write_lists({0})[0].size(), ring.write_lists({0})[1].size());
    if (cause.empty())
      cause = fmt::format("their replica count is only {}{}. If an outage is acceptable, add --allow-outage", replicas,
                          nodes_.size() > 1 && replicas > 2 ? ", and these nodes hold too many of them" : "");
    return fmt::format("{} of {} partitions would lack a quorum{}, because {}", unsafe.partitions, ring.partitions(),
                       when, cause);
  }

  const Roster& roster_;
  std::set<NodeId> nodes_;
  bool is_ring_changing_;
  Instant now_;
  Impairments after_;
};

/// Finds the process that a name stands for: a running node rather than the member that it succeeds.
Result<NodeId> find_process(const Roster& roster, const port::NodeName& name, Instant now) {
  const auto known = membership::everybody(roster.membership, roster.waiting(now));
  const auto is_member = [&](NodeId node) { return roster.ring().find(node) != nullptr; };
  const auto running =
      find_node(name, known, [&](NodeId node) { return is_member(node) && roster.membership.reachable(node); });
  if (running) return running;
  // Stopping a former member changes nothing, so it does not matter which one is meant.
  const std::vector<NodeId> meant = membership::find_nodes(name, known);
  if (!meant.empty() && std::ranges::none_of(meant, is_member)) return meant.front();
  return find_node(name, known, is_member);
}

/// Such a member may have taken over the name of a node that is gone.
bool has_nameless_member(const Roster& roster) {
  return std::ranges::any_of(roster.ring().members(), [&](const ring::Member& member) {
    const wire::MemberUpdate* known = roster.membership.find(member.id);
    return known != nullptr && known->name.empty() && roster.membership.reachable(member.id);
  });
}

}  // namespace

port::ClientReply judge_stop(const Roster& roster, const port::CanStopRequest& request, bool is_ring_changing,
                             Instant now) {
  std::set<NodeId> nodes;
  std::vector<std::string> warnings;
  port::CanStopReply ask_again{"this node does not know the names of all members yet: ask again"};
  const Machines machines(roster, now);
  for (const port::NodeName& name : request.nodes) {
    const std::size_t earlier = nodes.size();
    if (const auto machine = machines.find(name)) {
      if (machine->nodes.empty()) return port::Failure{unknown_machine(*machine), {}};
      if (has_nameless_member(roster)) return ask_again;
      nodes.insert(machine->nodes.begin(), machine->nodes.end());
      if (!machine->is_node_name) continue;
    }
    const auto node = find_process(roster, name, now);
    if (!node) return port::Failure{node.error(), {}};
    if (!roster.membership.reachable(*node) && has_nameless_member(roster)) return ask_again;
    nodes.insert(*node);
    nodes.insert_range(machines.service_of(*node, name));
    std::vector<std::string> spared;
    for (const NodeId other : machines.service_of(*node, {}))
      if (!nodes.contains(other)) spared.push_back(machines.name_of(other));
    if (!spared.empty())
      warnings.push_back(
          fmt::format("this answer is for one node, but its kvnode also runs {}: before you stop that "
                      "service, ask for '{}'",
                      membership::listed(std::move(spared)), machines.name_of(*node)));
    else if (nodes.size() > earlier + 1)
      warnings.push_back(fmt::format(
          "'{}' is a node and a machine or service, and this answer is for both; to ask for the node alone, give its "
          "id",
          name.words));
  }

  const Stop stop(roster, nodes, is_ring_changing, now);
  const auto checks = request.allow_outage
                          ? std::vector{&Stop::check_others, &Stop::check_ring}
                          : std::vector{&Stop::check_majorities, &Stop::check_connections, &Stop::check_ring,
                                        &Stop::check_levels, &Stop::check_later_rings};
  for (const auto check : checks)
    if (std::string reason = (stop.*check)(); !reason.empty())
      return port::CanStopReply{std::move(reason), std::move(warnings)};
  std::ranges::move(stop.warnings(), std::back_inserter(warnings));
  return port::CanStopReply{{}, std::move(warnings)};
}

std::string why_unready(const Roster& roster, const port::View& view) {
  const ring::Ring& ring = roster.ring();
  const NodeId self = roster.self;
  const Impairments impairments = roster.impairments(view.now);
  if (!roster.is_member()) return "it has left the cluster";
  if (impairments.recovering.contains(self)) return "it is recovering";
  if (!view.admitted) return "it has lost state and may not vote yet";

  const auto owned = ring.partitions_of(self);
  if (!owned.empty() && std::ranges::all_of(owned, [&](PartitionId one) { return ring.newcomer(one) == self; }))
    return "it is new, and its data is still arriving";

  // A rollout must not go on while the predecessor at another address is still a replica.
  auto namesakes = member_ids(ring);
  std::erase_if(namesakes, [&](NodeId node) {
    return node == self || short_name_of(roster.membership, node) != roster.membership.self().name;
  });
  if (namesakes.size() == 1 && impairments.down.contains(*namesakes.begin()))
    return "an unreachable member has its name, and must be started or removed";

  const auto voters = ring.voters();
  const auto down = std::ranges::count_if(voters, [&](NodeId node) { return impairments.down.contains(node); });
  if (2 * down > std::ssize(voters) && count_quorums(ring, impairments).lost.partitions > 0)
    return "it is cut off from most members";
  return {};
}

std::string describe_impaired(const Roster& roster, const Impairments& impairments, const std::set<NodeId>& nodes) {
  const auto state_of = [&](NodeId node) -> std::string {
    if (impairments.down.contains(node)) return "is unreachable";
    if (impairments.recovering.contains(node)) return "is recovering";
    return impairments.limited.contains(node) ? impairments.limited.at(node) : "is still fetching their data";
  };
  std::vector<std::string> parts;
  for (const NodeId node : nodes) parts.push_back(name_of(roster.membership, node) + " " + state_of(node));
  return membership::listed(std::move(parts));
}

}  // namespace starling::health
