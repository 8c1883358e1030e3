#include "health/report/status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/node_name.hpp"
#include "base/printable.hpp"
#include "health/observe/machines.hpp"
#include "health/report/collections.hpp"
#include "health/report/load_status.hpp"
#include "health/report/repair_words.hpp"
#include "health/report/usage_problems.hpp"
#include "membership/node_names.hpp"

namespace starling::health {

namespace {

/// Returns the member's name if that is unique, and else its id.
std::string name_in_commands(const wire::MemberUpdate& member, const std::vector<port::MemberInfo>& all) {
  const auto has_name = [&](const port::MemberInfo& other) { return other.update.name == member.name; };
  return member.name.empty() || std::ranges::count_if(all, has_name) > 1 ? to_string(member.node) : member.name;
}

std::string how_to_start(const std::set<NodeId>& down, const std::vector<port::MemberInfo>& all,
                         const port::Peers& peers) {
  std::vector<wire::MemberUpdate> members;
  for (const port::MemberInfo& member : all) members.push_back(member.update);
  return start_advice(members, peers, down);
}

std::optional<port::Problem> problem_of(const port::MemberInfo& member, const StatusSource& source) {
  const auto& update = member.update;
  if (!member.in_ring || member.self) return std::nullopt;
  if (source.succeeded.contains(update.node))
    return port::Problem{
        membership::title(update) + " is down, and a node with an empty data directory waits to take over",
        "that begins automatically, unless this status names an obstacle"};
  if (source.ring->find(update.node)->standing == ring::Standing::leaving && update.state >= wire::MemberState::dead)
    return port::Problem{
        membership::title(update) + " is down, and its partitions are being copied from their other replicas",
        "follow that with 'kvcli cluster status --wait'"};
  const auto has_its_address = [&](const port::MemberInfo& other) {
    return update.peer && other.update.peer == update.peer && other.update.state == wire::MemberState::alive;
  };
  if (update.state != wire::MemberState::alive && std::ranges::any_of(source.members, has_its_address))
    return port::Problem{membership::title(update) + " is down, and a node with another data directory has its address",
                         fmt::format("if the old directory is lost: 'kvcli cluster remove {}'. Otherwise start kvnode "
                                     "with it again, at a free address",
                                     name_in_commands(update, source.members))};
  const auto start = [&] { return how_to_start({update.node}, source.members, source.peers); };
  switch (update.state) {
    case wire::MemberState::suspect:
      return port::Problem{membership::title(update) + " does not answer probes",
                           "wait a few seconds: it is being probed through other nodes"};
    case wire::MemberState::left:
      return port::Problem{membership::title(update) + " was stopped", start() + "; nothing else has to be done, unless its log says so"};
    case wire::MemberState::dead:
      if (update.generation == Generation{})
        return port::Problem{membership::title(update) + " has not been heard of since this node started",
                             start() + "; if it moved, give it this node's peer address as a seed"};
      return port::Problem{membership::title(update) + " is down",
                           fmt::format("{}; it rejoins automatically. Check its log if it stops again. If it is lost "
                                       "for good: 'kvcli cluster remove {}'",
                                       start(), name_in_commands(update, source.members))};
    case wire::MemberState::alive: break;
  }
  if (!source.peers.reachable(update.node))
    return port::Problem{membership::title(update) + " was alive a moment ago, but this node has no connection to it",
                         fmt::format("if it has just stopped, {}. Otherwise check the network and firewalls between "
                                     "the two nodes' peer addresses, TCP as well as UDP",
                                     start())};
  const auto lacking = source.impairments.recovering.find(update.node);
  if (lacking == source.impairments.recovering.end()) return std::nullopt;
  return recovering_problem(lacking->second.size(), membership::title(update),
                            awaited_replicas(lacking->second, *source.ring, source.members));
}

/// Returns one problem for a machine of several members that are all down, unless one of them needs other advice.
std::optional<port::Problem> machine_problem(const std::string& machine, const StatusSource& source) {
  std::vector<std::string> names;
  bool was_stopped = true;
  for (const port::MemberInfo& member : source.members) {
    const wire::MemberUpdate& update = member.update;
    if (!member.in_ring || update.machine != machine) continue;
    if (member.self || update.state < wire::MemberState::dead || source.succeeded.contains(update.node) ||
        source.ring->find(update.node)->standing == ring::Standing::leaving)
      return std::nullopt;
    names.push_back(name_in_commands(update, source.members));
    was_stopped &= update.state == wire::MemberState::left;
  }
  if (names.size() < 2) return std::nullopt;
  const std::string nodes = membership::listed(std::move(names));
  if (was_stopped)
    return port::Problem{fmt::format("machine '{}' was stopped, with its nodes {}", machine, nodes),
                         "start kvnode there again; nothing else has to be done, unless its log says so"};
  return port::Problem{fmt::format("machine '{}' is down, with its nodes {}", machine, nodes),
                       fmt::format("start kvnode there again; the nodes rejoin automatically. If the machine is lost "
                                   "for good: 'kvcli cluster remove {}{}'",
                                   machine_prefix, machine)};
}

void add_member_problems(const StatusSource& source, port::StatusReply& status) {
  std::set<std::string> reported;  // machines
  for (const port::MemberInfo& member : source.members) {
    const std::string& machine = member.update.machine;
    const auto problem = problem_of(member, source);
    if (!problem || reported.contains(machine)) continue;
    const auto of_machine = machine.empty() ? std::nullopt : machine_problem(machine, source);
    if (of_machine) reported.insert(machine);
    status.problems.push_back(of_machine.value_or(*problem));
  }
}

/// It is back at most looks, so nothing else would be told.
std::optional<port::Problem> unsteady_problem(const port::MemberInfo& member, const StatusSource& source) {
  const auto found = source.breaks.find(member.update.node);
  const bool is_told = problem_of(member, source).has_value();
  if (found == source.breaks.end() || !member.in_ring || is_told) return std::nullopt;
  return port::Problem{
      fmt::format("the connection to {} broke {} times in the last half minute, and requests fail each time",
                  membership::title(member.update), found->second),
      "check the network between the two nodes' peer addresses: it loses packets, or is cut for a second now and then"};
}

/// Where so many are away at once, it is more often the network than the machines; and the others go on then.
std::optional<port::Problem> minority_problem(const ring::Ring& ring, const std::vector<port::MemberInfo>& members,
                                              const port::Peers& peers) {
  if (std::ranges::none_of(members, [](const auto& member) { return member.self && member.in_ring; }))
    return std::nullopt;
  const auto voters = ring.voters();
  std::vector<const port::MemberInfo*> away;
  for (const auto& member : members)
    if (std::ranges::count(voters, member.update.node) != 0 &&
        (!peers.reachable(member.update.node) || peers.suspected(member.update.node)))
      away.push_back(&member);
  const std::size_t there = voters.size() - away.size();
  if (there >= voters.size() / 2 + 1) return std::nullopt;
  const std::string reached = fmt::format("this node reaches {} of {} members, itself included", there, voters.size());
  const auto was_stopped = [](const auto* member) { return member->update.state == wire::MemberState::left; };
  if (std::ranges::all_of(away, was_stopped))
    return port::Problem{
        reached + ": the others were stopped, and without a majority the ring cannot change",
        how_to_start(unreachable_members(ring, peers), members, peers) + "; nothing else has to be done"};
  const auto with_address = std::ranges::find_if(away, [](const auto* member) { return bool(member->update.client); });
  return port::Problem{
      reached + ": the others are down, or the network to them is cut. Without a majority the ring cannot change",
      fmt::format("check that network first, and ask one of the others from where it can be reached: 'kvcli --node {} "
                  "status'. If it answers, the majority is still running: repair the network, and change nothing here. "
                  "If they are down, start them. Only if they are gone for good, with their disks, see 'kvcli cluster "
                  "remove --force --dry-run'",
                  with_address == away.end() ? "HOST:PORT" : to_string((*with_address)->update.client))};
}

/// A cluster that was founded with few members is meant so.
std::optional<port::Problem> few_replicas_problem(const ring::Ring& ring) {
  const std::size_t replicas = ring.preference_list({0}).size();
  if (!ring.has_moved() || ring.voters().size() >= ring.replicas()) return std::nullopt;
  return port::Problem{
      fmt::format(
          "each key is on {} instead of {} nodes, because there are no more members: {}", replicas, ring.replicas(),
          replicas == 1 ? "losing this node loses all data" : "quorum reads and writes tolerate fewer failed nodes"),
      "start more nodes whose 'cluster.seeds' name a member: they join automatically. For a node that has been a "
      "member before, or has cluster.join = \"manual\", run 'kvcli cluster join NODE'"};
}

/// A member that was downgraded while it was down has missed the ring that would have stopped it.
std::optional<port::Problem> downgrade_problem(const port::MemberInfo& member, const ring::Ring& ring) {
  const wire::MemberUpdate& update = member.update;
  if (!member.in_ring || update.state != wire::MemberState::alive || update.release.empty() ||
      update.speaks >= port::required_version(ring))
    return std::nullopt;
  return port::Problem{
      fmt::format("{} runs release {}, which cannot read this cluster's ring since the upgrade was finished",
                  membership::title(update), update.release),
      "upgrade that node"};
}

void add_partition_problems(bool recovering, port::StatusReply& status) {
  const std::string advice =
      recovering ? "start any node that is down, and let the recovery end"
                 : "follow the advice on the nodes named above, and stop no other node meanwhile";
  if (status.partitions_below_quorum > 0)
    status.problems.push_back(
        {fmt::format("{} of {} partitions have fewer than a majority of their replicas {} at quorum fail there",
                     status.partitions_below_quorum, status.partitions,
                     recovering ? "reachable and complete: requests that read" : "reachable: reads and writes"),
         advice + "; until then reads with r=one may still be answered"});
  if (status.partitions_degraded > 0)
    status.problems.push_back({fmt::format("{} of {} partitions lack a replica: they serve at quorum, but refuse "
                                           "requests that ask for all replicas",
                                           status.partitions_degraded, status.partitions),
                               advice});
}

}  // namespace

std::vector<port::MemberInfo> list_members(const std::vector<wire::MemberUpdate>& gossip, const ring::Ring* ring,
                                           NodeId self) {
  std::map<NodeId, port::MemberInfo> members;
  for (const auto& update : gossip) members[update.node].update = update;
  if (ring) {
    for (const auto& member : ring->members()) {
      auto [entry, unheard] = members.try_emplace(member.id);
      entry->second.in_ring = true;
      wire::MemberUpdate& update = entry->second.update;
      if (unheard)
        update = {.node = member.id, .state = wire::MemberState::dead, .zone = member.zone, .weight = member.weight};
      if (update.machine.empty()) update.machine = member.machine;
    }
  }
  std::vector<port::MemberInfo> list;
  for (auto& [id, member] : members) {
    member.self = id == self;
    list.push_back(std::move(member));
  }
  return list;
}

port::StatusReply make_status(StatusSource source) {
  port::StatusReply status{.ready = source.waiting.empty()};
  if (!source.waiting.empty()) status.problems.push_back({"this node does not serve yet", source.waiting});
  for (const auto& member : source.members) {
    const wire::Usage usage = member.usage.value_or(wire::Usage{.disk_full = member.self && source.disk_full});
    const std::string name = member.self ? "this node" : membership::title(member.update);
    for (const auto& problem : {disk_problem(usage, name), memory_problem(usage, name)})
      if (problem) status.problems.push_back(*problem);
    for (const std::string& warning : usage.warnings)
      status.warnings.push_back(fmt::format("on {}, {}", name, warning));
    if (member.self || !usage.security) continue;
    for (const std::string& problem : usage.security->problems)
      status.problems.push_back({fmt::format("on {}, {}", name, problem),
                                 "correct that before the node restarts; its own status and log have the details"});
  }
  if (source.ring) {
    status.cluster = source.ring->cluster();
    status.epoch = source.ring->epoch();
    status.upgrade_finished = source.ring->policy().allows(ring::Feature::policy);
    status.upgrade_pending = source.ring->policy().upgrade_pending();
    status.replicas = source.ring->replicas();
    status.partitions = source.ring->partitions();
    status.collections = largest_collections(*source.ring, source.members);
    source.impairments.down = unreachable_members(*source.ring, source.peers);
    const Quorums quorums = count_quorums(*source.ring, source.impairments);
    status.partitions_below_quorum = quorums.lost.partitions;
    status.partitions_degraded = quorums.degraded;
    status.failures_tolerated = quorums.failures_tolerated;
    if (auto cut = minority_problem(*source.ring, source.members, source.peers))
      status.problems.push_back(std::move(*cut));
    add_member_problems(source, status);
    for (const auto& member : source.members)
      if (auto problem = unsteady_problem(member, source)) status.problems.push_back(std::move(*problem));
    for (const auto& member : source.members)
      if (auto problem = downgrade_problem(member, *source.ring)) status.problems.push_back(std::move(*problem));
    for (const auto& [bucket, defaults] : source.ring->policy().buckets)
      if (defaults.kind_change != 0)
        status.problems.push_back(
            {fmt::format("the items of bucket '{}' are closed while their kind changes", printable(bucket)),
             "if 'kvcli bucket set --items' was interrupted, run it again with either kind"});
    add_partition_problems(!source.impairments.recovering.empty(), status);
    if (auto few = few_replicas_problem(*source.ring)) status.problems.push_back(std::move(*few));
  }
  status.members = std::move(source.members);
  for (port::MemberInfo& member : status.members)
    member.disconnected = member.in_ring && !member.self && member.update.state == wire::MemberState::alive &&
                          !source.peers.reachable(member.update.node);
  add_load(source.ring, status);
  return status;
}

}  // namespace starling::health
