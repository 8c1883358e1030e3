#include "health/observe/machines.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/node_name.hpp"

namespace starling::health {
namespace {

bool share_launcher(const wire::MemberUpdate& a, const wire::MemberUpdate& b) {
  return !a.machine.empty() && a.machine == b.machine && a.name != b.name &&
         first_node_name(a.name) == first_node_name(b.name);
}

}  // namespace

Machines::Machines(const Roster& roster, Instant now) {
  const auto joiners = roster.waiting(now);
  known_ = membership::everybody(roster.membership, joiners);
  for (const ring::Member& member : roster.ring().members()) machine_of_[member.id] = member.machine;
  for (const wire::MemberUpdate& heard : roster.membership.members())
    if (!heard.machine.empty())
      (machine_of_.contains(heard.node) ? machine_of_ : former_machine_of_)[heard.node] = heard.machine;
  for (const wire::JoinAsk& ask : joiners) machine_of_[ask.node] = ask.machine;
}

Machines::Machines(const wire::MemberUpdate& self, const std::vector<wire::JoinAsk>& others)
    : known_(membership::everybody({self}, others)), machine_of_{{self.node, self.machine}} {
  for (const wire::JoinAsk& ask : others) machine_of_[ask.node] = ask.machine;
}

Machine Machines::called(std::string_view name) const {
  Machine found{std::string(name)};
  for (const auto& [node, machine] : machine_of_)
    if (!machine.empty() && machine == name) found.nodes.push_back(node);
  return found;
}

std::string Machines::name_of(NodeId node) const {
  const auto named = std::ranges::find(known_, node, &membership::Named::node);
  return named == known_.end() ? std::string() : named->name;
}

std::string Machines::machine_of(NodeId node) const {
  for (const auto* machines : {&machine_of_, &former_machine_of_})
    if (const auto at = machines->find(node); at != machines->end()) return at->second;
  return {};
}

bool Machines::is_first(NodeId node) const {
  const std::string name = name_of(node);
  const auto extends_it = [&](const membership::Named& one) { return first_node_name(one.name) == name; };
  return std::ranges::any_of(known_, extends_it);
}

std::vector<NodeId> Machines::service_of(NodeId node, const port::NodeName& word) const {
  const std::string machine = machine_of(node);
  if (machine.empty() || word.words == to_string(node)) return {node};
  const std::string own = name_of(node), first(is_first(node) ? own : first_node_name(own));
  std::vector<NodeId> nodes = called(machine).nodes;
  std::erase_if(nodes, [&](NodeId other) {
    const std::string name = name_of(other);
    return name != first && first_node_name(name) != first;
  });
  return nodes;
}

std::optional<Machine> Machines::find_service(const port::NodeName& name) const {
  for (const NodeId node : find_nodes(name, known_)) {
    std::vector<NodeId> nodes = service_of(node, name);
    if (is_first(node) && std::ranges::any_of(nodes, [&](NodeId other) { return name_of(other) != name_of(node); }))
      return Machine{machine_of(node), std::move(nodes), true};
  }
  return std::nullopt;
}

std::optional<Machine> Machines::find(const port::NodeName& name) const {
  const std::string& word = name.words;
  const std::vector<NodeId> meant = find_nodes(name, known_);
  if (meant.empty() && word.starts_with(machine_prefix)) return called(word.substr(machine_prefix.size()));

  // A host name may omit its domain, and then so may the name of that host's machine.
  std::set<std::string_view> long_names;
  for (const NodeId node : meant)
    if (const auto at = machine_of_.find(node); at != machine_of_.end() && at->second.starts_with(word + '.'))
      long_names.insert(at->second);
  Machine machine = called(word);
  if (machine.nodes.empty() && long_names.size() == 1) machine = called(*long_names.begin());

  const std::string node_name = meant.empty() ? word : name_of(meant.front());
  const auto has_its_name = [&](NodeId node) { return name_of(node) == node_name; };
  if (std::ranges::all_of(machine.nodes, has_its_name)) return find_service(name);
  // A host name that fits only one node means that node, unless the others were started with it by node.count.
  const auto is_sibling = [&](NodeId node) { return first_node_name(name_of(node)) == node_name; };
  machine.is_node_name = !meant.empty() && std::ranges::all_of(meant, has_its_name) &&
                         !(is_default_name_on(node_name, word) && std::ranges::all_of(machine.nodes, is_sibling));
  return machine;
}

std::vector<NodeId> Machines::find_wanted(const port::NodeName& name, const std::vector<port::NodeName>& list) const {
  const auto machine = find(name);
  if (!machine) return {};
  const auto is_on_it = [&](const port::NodeName& other) {
    return std::ranges::find_first_of(machine->nodes, find_nodes(other, known_)) != machine->nodes.end();
  };
  const auto belongs_to_it = [&](NodeId node) { return machine_of(node) == machine->name; };
  if (machine->is_node_name &&
      (std::ranges::none_of(find_nodes(name, known_), belongs_to_it) || std::ranges::count_if(list, is_on_it) > 1))
    return {};
  return machine->nodes;
}

Error unknown_machine(const Machine& machine) {
  return {ErrorCode::not_found,
          fmt::format("no node has node.machine = \"{}\"; 'kvcli ring' lists the machines", machine.name)};
}

std::string start_advice(const std::vector<wire::MemberUpdate>& members, const port::Peers& peers,
                         const std::set<NodeId>& down) {
  const auto has_launcher = [&](NodeId node) {
    const auto member = std::ranges::find(members, node, &wire::MemberUpdate::node);
    return member != members.end() && std::ranges::any_of(members, [&](const wire::MemberUpdate& other) {
             return share_launcher(*member, other) && peers.reachable(other.node) && !peers.suspected(other.node);
           });
  };
  return std::ranges::all_of(down, has_launcher)
             ? "watch the log there while kvnode, which still runs, restarts its nodes"
             : "start kvnode there again";
}

}  // namespace starling::health
