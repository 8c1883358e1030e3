#include "node/safety/can_stop.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "base/planted.hpp"
#include "node/cluster.hpp"
#include "node/report/node_names.hpp"
#include "node/safety/settings.hpp"

namespace starling::node {

namespace {

/// Each of its checks returns why the stop is unsafe, or an empty string.
class Stop {
 public:
  Stop(const Cluster& cluster, std::set<NodeId> nodes, Instant now)
      : cluster_(cluster), nodes_(std::move(nodes)), now_(now), after_(cluster.impairments(now)) {
    after_.down.insert(nodes_.begin(), nodes_.end());
  }

  std::string check_ring() const {
    if (!cluster_.book.conflicts().empty()) return "the members have different rings: see 'kvcli status'";
    for (const ring::Member& member : cluster_.ring().members())
      if (const auto* report = cluster_.reaches.report_of(member.id, now_);
          report && (report->ring_pending || report->epoch > cluster_.book.epoch()))
        return "the members are deciding on a new ring: ask again";
    return {};
  }

  std::string check_others() const { return describe_others(after_.members()); }

  std::string check_majorities() const { return check(cluster_.ring(), {}, ""); }

  /// The asked node may be the only one that still reaches all others.
  std::string check_connections() const {
    for (const auto& [node, missed] : cluster_.reaches.told(cluster_.view(now_))) {
      std::vector<NodeId> cut = missed;
      std::erase_if(cut, [&](NodeId other) { return after_.down.contains(other); });
      if (nodes_.contains(node) || cut.empty()) continue;
      Impairments theirs = after_;
      theirs.down.insert(cut.begin(), cut.end());
      if (count_quorums(cluster_.ring(), theirs).unsafe.partitions > 0)
        return fmt::format("{} would lack a quorum, because it does not reach {}", name_of(cluster_.membership, node),
                           names_of(cluster_.membership, cut));
    }
    return {};
  }

  std::string check_levels() const {
    for (const auto& [r, w, source] : default_levels(cluster_, now_))
      for (const QuorumLevel level : {r, w})
        if (auto why = check(cluster_.ring(), level, " for " + source); !why.empty()) return why;
    return {};
  }

  /// The next change of a series can begin before the members notice the stop.
  std::string check_later_rings() const {
    if (!cluster_.conductor.moves_partitions() || planted(Bug::stop_judged_by_one_list)) return {};
    for (const ring::Ring& later : topology::series_from(cluster_.ring(), topology::away(cluster_.view(now_))))
      if (auto why = check(later, {}, " once the ring has changed"); !why.empty()) return why;
    return {};
  }

  std::vector<std::string> warnings() const {
    std::vector<std::string> found;
    std::vector<NodeId> older;
    const auto absent = after_.members();
    std::size_t present = 0;
    for (const ring::Member& member : cluster_.ring().members()) {
      if (absent.contains(member.id)) continue;
      present += member.standing == ring::Standing::active ? 1 : 0;
      if (!cluster_.membership.supports(member.id, ring::Feature::health_reports)) older.push_back(member.id);
    }
    if (2 * present <= cluster_.ring().members().size())
      found.emplace_back(
          "the ring may lack a majority of its members meanwhile, so start these nodes with their present disks");
    if (!older.empty())
      found.push_back("releases before 0.5.0 do not tell others that they are recovering: check 'kvcli status' at " +
                      names_of(cluster_.membership, older));
    return found;
  }

 private:
  std::string describe_others(std::set<NodeId> impaired) const {
    std::erase_if(impaired, [&](NodeId node) { return nodes_.contains(node); });
    return describe_impaired(cluster_, after_, impaired);
  }

  std::string check(const ring::Ring& ring, QuorumLevel level, std::string_view when) const {
    const Shortfall unsafe = count_quorums(ring, after_, level).unsafe;
    if (unsafe.partitions == 0) return {};
    std::string cause = describe_others(unsafe.missing);
    if (cause.empty())
      cause = fmt::format("their replica count is only {}. If an outage is acceptable, add --allow-outage",
                          std::min(ring.write_lists({0})[0].size(), ring.write_lists({0})[1].size()));
    return fmt::format("{} of {} partitions would lack a quorum{}, because {}", unsafe.partitions, ring.partitions(),
                       when, cause);
  }

  const Cluster& cluster_;
  std::set<NodeId> nodes_;
  Instant now_;
  Impairments after_;
};

/// Finds the process that a name stands for: a running node rather than the member that it succeeds.
Result<NodeId> find_process(const Cluster& cluster, const port::NodeName& name, Instant now) {
  const auto known = everybody(cluster.membership.members(), cluster.joiners.waiting(cluster.ring(), now));
  const auto is_member = [&](NodeId node) { return cluster.ring().find(node) != nullptr; };
  const auto running =
      find_node(name, known, [&](NodeId node) { return is_member(node) && cluster.membership.reachable(node); });
  return running ? running : find_node(name, known, is_member);
}

/// Such a member may have taken over the name of a node that is gone.
bool has_nameless_member(const Cluster& cluster) {
  return std::ranges::any_of(cluster.ring().members(), [&](const ring::Member& member) {
    const wire::MemberUpdate* known = cluster.membership.find(member.id);
    return known != nullptr && known->name.empty() && cluster.membership.reachable(member.id);
  });
}

}  // namespace

port::ClientReply judge_stop(const Cluster& cluster, const port::CanStopRequest& request, Instant now) {
  std::set<NodeId> nodes;
  for (const port::NodeName& name : request.nodes) {
    const auto node = find_process(cluster, name, now);
    if (!node) return port::Failure{node.error(), {}};
    if (!cluster.membership.reachable(*node) && has_nameless_member(cluster))
      return port::CanStopReply{"this node does not know the names of all members yet: ask again"};
    nodes.insert(*node);
  }

  const Stop stop(cluster, nodes, now);
  const auto checks = request.allow_outage
                          ? std::vector{&Stop::check_others, &Stop::check_ring}
                          : std::vector{&Stop::check_majorities, &Stop::check_connections, &Stop::check_ring,
                                        &Stop::check_levels, &Stop::check_later_rings};
  for (const auto check : checks)
    if (std::string reason = (stop.*check)(); !reason.empty()) return port::CanStopReply{std::move(reason)};
  return port::CanStopReply{{}, stop.warnings()};
}

std::string why_unready(const Cluster& cluster, const Impairments& impairments) {
  const ring::Ring& ring = cluster.ring();
  const NodeId self = cluster.boot.node;
  if (cluster.stranger()) return "it has left the cluster";
  if (impairments.recovering.contains(self)) return "it is recovering";
  if (!cluster.votes.admitted()) return "it has lost state and may not vote yet";

  const auto owned = ring.partitions_of(self);
  if (!owned.empty() && std::ranges::all_of(owned, [&](PartitionId one) { return ring.newcomer(one) == self; }))
    return "it is new, and its data is still arriving";

  // A rollout must not go on while the predecessor at another address is still a replica.
  auto namesakes = member_ids(ring);
  std::erase_if(namesakes, [&](NodeId node) {
    return node == self || short_name_of(cluster.membership, node) != cluster.config.name;
  });
  if (namesakes.size() == 1 && impairments.down.contains(*namesakes.begin()))
    return "an unreachable member has its name, and must be started or removed";

  const auto voters = ring.voters();
  const auto down = std::ranges::count_if(voters, [&](NodeId node) { return impairments.down.contains(node); });
  if (2 * down > std::ssize(voters) && count_quorums(ring, impairments).lost.partitions > 0)
    return "it is cut off from most members";
  return {};
}

std::string describe_impaired(const Cluster& cluster, const Impairments& impairments, const std::set<NodeId>& nodes) {
  const auto state_of = [&](NodeId node) -> std::string {
    if (impairments.down.contains(node)) return "is unreachable";
    if (impairments.recovering.contains(node)) return "is recovering";
    return impairments.limited.contains(node) ? impairments.limited.at(node) : "is still fetching their data";
  };
  std::vector<std::string> parts;
  for (const NodeId node : nodes) parts.push_back(name_of(cluster.membership, node) + " " + state_of(node));
  return listed(std::move(parts));
}

}  // namespace starling::node
