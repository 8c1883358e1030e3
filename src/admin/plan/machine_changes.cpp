#include "admin/plan/machine_changes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/plan/placement.hpp"
#include "base/node_name.hpp"
#include "health/observe/machines.hpp"
#include "ring/domains.hpp"

namespace starling::admin {

namespace {

/// A node that fails to start must not keep the others out for longer.
constexpr Duration machine_start_timeout = 10s;

Result<std::vector<NodeId>> nodes_to_join(const health::Roster& roster, health::Machine machine, Instant now) {
  if (starting_machines(roster, now).contains(machine.name))
    return fail(ErrorCode::not_ready, still_starting(machine.name));
  std::erase_if(machine.nodes, [&](NodeId node) { return roster.ring().find(node) != nullptr; });
  if (machine.nodes.empty())
    return fail(ErrorCode::invalid, fmt::format("all known nodes of machine '{}' are members already", machine.name));
  return machine.nodes;
}

Result<std::vector<NodeId>> nodes_to_go(const health::Roster& roster, const health::Machine& machine, bool is_removal,
                                        std::vector<std::string>& warnings) {
  std::vector<NodeId> running, down;
  for (const NodeId node : machine.nodes)
    if (roster.ring().find(node) != nullptr) (roster.membership.reachable(node) ? running : down).push_back(node);
  if (running.empty() && down.empty())
    return fail(ErrorCode::invalid, fmt::format("no node of machine '{}' is a member", machine.name));
  if (!is_removal) {
    if (down.empty()) return running;
    return fail(ErrorCode::unavailable,
                fmt::format("machine '{}' cannot hand over its data without {}: {}, or first use "
                            "'kvcli cluster remove' for nodes that are lost for good",
                            machine.name, names_of(roster.membership, down), start_advice(roster, down)));
  }
  const std::string advice = fmt::format("use 'kvcli cluster leave {}{}'", machine_prefix, machine.name);
  if (down.empty())
    return fail(ErrorCode::invalid,
                fmt::format("no member on machine '{}' is down; to retire it, {}", machine.name, advice));
  if (!running.empty())
    warnings.push_back(
        fmt::format("machine '{}' keeps {}, because only members that are down are removed; for the "
                    "rest, {}",
                    machine.name, names_of(roster.membership, running), advice));
  return down;
}

}  // namespace

std::set<std::string> starting_machines(const health::Roster& roster, Instant now) {
  std::map<std::string, std::uint32_t> expected;
  for (const wire::JoinAsk& ask : roster.waiting(now))
    if (ask.node_count > 1 && !ask.machine.empty() &&
        now < roster.joiners.asking_since(ask.node) + machine_start_timeout)
      expected[ask.machine] = ask.node_count;
  std::set<std::string> starting;
  if (expected.empty()) return starting;
  const health::Machines machines(roster, now);
  for (const auto& [machine, count] : expected)
    if (machines.called(machine).nodes.size() < count) starting.insert(machine);
  return starting;
}

std::string still_starting(const std::string& machine) {
  return fmt::format("the nodes of machine '{}' join together, and some are still starting: wait a few seconds",
                     machine);
}

std::size_t machines_per_key(const ring::Ring& ring, const topology::Intent& intent) {
  const auto members = topology::members_after(ring, intent);
  const std::size_t replicas = intent.replicas != 0 ? intent.replicas : ring.replicas();
  return members ? std::min(ring::machine_sizes(*members).size(), replicas) : 0;
}

Result<> expand_replacement(const health::Roster& roster, const port::ChangeRequest& request, topology::Intent& intent,
                            Instant now) {
  const health::Machines machines(roster, now);
  const NodeId gone = intent.go.front(), come = intent.come.front().id;
  if (!machines.is_first(gone) || request.nodes.front().words == to_string(gone)) return {};
  const std::string machine = intent.come.front().machine;
  if (starting_machines(roster, now).contains(machine)) return fail(ErrorCode::not_ready, still_starting(machine));
  const std::vector<NodeId> new_service = machines.service_of(come, request.nodes.back());
  // Where only some nodes of a service have lost their disks, its others stay.
  if (std::ranges::contains(machines.service_of(come, {}), gone)) return {};
  for (const wire::JoinAsk& ask : roster.waiting(now))
    if (ask.node != come && machines.is_first(come) && std::ranges::contains(new_service, ask.node))
      intent.come.push_back(member_of(ask));
  for (const NodeId node : machines.service_of(gone, {}))
    if (node != gone && roster.ring().find(node) != nullptr) intent.go.push_back(node);
  intent.swap = intent.come.size() + intent.go.size() == 2;
  return {};
}

Result<std::vector<std::string>> expand_machines(const health::Roster& roster, port::ChangeRequest& request,
                                                 Instant now) {
  using enum port::ChangeRequest::Kind;
  if (request.kind != join && request.kind != leave && request.kind != remove) return {};
  const health::Machines machines(roster, now);
  const auto joiners = roster.waiting(now);
  std::vector<std::string> warnings;
  std::vector<port::NodeName> names;
  for (const port::NodeName& name : request.nodes) {
    auto machine = machines.find(name);
    // A machine's first node may bear its name, and stands for the nodes that were started with it.
    const auto joins_with_it = [&](const wire::JoinAsk& ask) {
      return request.kind == join && ask.node_count > 1 && ask.machine == (machine ? machine->name : name.words);
    };
    if (std::ranges::any_of(joiners, joins_with_it)) machine = machines.called(machine ? machine->name : name.words);
    if (machine && machine->is_node_name)
      warnings.push_back(fmt::format("'{}' means only the node of that name; for the whole machine, write '{}{}'",
                                     name.words, machine_prefix, machine->name));
    if (!machine || machine->is_node_name) {
      names.push_back(name);
      continue;
    }
    if (machine->nodes.empty()) return std::unexpected(unknown_machine(*machine));
    const auto nodes = request.kind == join ? nodes_to_join(roster, *machine, now)
                                            : nodes_to_go(roster, *machine, request.kind == remove, warnings);
    if (!nodes) return std::unexpected(nodes.error());
    for (const NodeId node : *nodes) names.push_back({to_string(node), {}});
  }
  request.nodes = std::move(names);
  return warnings;
}

}  // namespace starling::admin
