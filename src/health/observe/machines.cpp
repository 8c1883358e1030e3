#include "health/observe/machines.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/node_name.hpp"

namespace starling::health {

Machines::Machines(const Roster& roster, Instant now) {
  const auto joiners = roster.waiting(now);
  known_ = membership::everybody(roster.membership.members(), joiners);
  for (const ring::Member& member : roster.ring().members()) machine_of_[member.id] = member.machine;
  for (const wire::MemberUpdate& heard : roster.membership.members())
    if (!heard.machine.empty() && machine_of_.contains(heard.node)) machine_of_[heard.node] = heard.machine;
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

  const auto name_of = [&](NodeId node) {
    const auto named = std::ranges::find(known_, node, &membership::Named::node);
    return named == known_.end() ? std::string() : named->name;
  };
  const std::string node_name = meant.empty() ? word : name_of(meant.front());
  if (std::ranges::all_of(machine.nodes, [&](NodeId node) { return name_of(node) == node_name; })) return std::nullopt;
  machine.is_node_name = !meant.empty() && !is_default_name_on(node_name, word);
  return machine;
}

Error unknown_machine(const Machine& machine) {
  return {ErrorCode::not_found,
          fmt::format("no node has node.machine = \"{}\"; 'kvcli ring' lists the machines", machine.name)};
}

}  // namespace starling::health
