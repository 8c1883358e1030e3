#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/error.hpp"
#include "membership/membership.hpp"
#include "port/topology.hpp"
#include "wire/messages.hpp"

namespace starling::membership {

/// A node that an operator may name.
struct Named {
  NodeId node;
  std::string name;
  Address peer;
};

std::vector<Named> everybody(const std::vector<wire::MemberUpdate>& members, const std::vector<wire::JoinAsk>& joiners);
/// Also includes the members of the ring of which nothing was heard. They have only their ids.
std::vector<Named> everybody(const Membership& membership, const std::vector<wire::JoinAsk>& joiners);

/// Returns "n2", or the id if the name is unknown.
std::string short_name_of(const membership::Membership& membership, NodeId node);
/// Returns "node 'n2'".
std::string name_of(const membership::Membership& membership, NodeId node);
/// Returns "node 'n2' (10.0.0.2:4702)", omitting unknown parts.
std::string full_name_of(const membership::Membership& membership, NodeId node);
std::string title(const wire::MemberUpdate& member);
/// Returns "n1, n2 and n3", sorted, and abbreviated beyond eight names.
std::string listed(std::vector<std::string> names);
/// Returns "node 'n2' and node 'n3'".
std::string names_of(const membership::Membership& membership, const auto& nodes) {
  std::vector<std::string> names;
  for (const NodeId node : nodes) names.push_back(name_of(membership, node));
  return listed(std::move(names));
}

/// Returns all nodes with this name, id or peer address, or else all with this host name.
std::vector<NodeId> find_nodes(const port::NodeName& name, const std::vector<Named>& known);
/// Finds a node by name, id or peer address, or else by host name. Fails with `not_found` and the nearest known name,
/// or with `invalid` if two nodes match.
Result<NodeId> find_node(const port::NodeName& name, const std::vector<Named>& known);
/// The same, but among several matches takes the one that is `preferred`.
Result<NodeId> find_node(const port::NodeName& name, const std::vector<Named>& known, const auto& preferred) {
  const auto found = find_node(name, known);
  if (found || found.error().code != ErrorCode::invalid) return found;
  std::vector<Named> fewer = known;
  std::erase_if(fewer, [&](const Named& one) { return !preferred(one.node); });
  const auto better = find_node(name, fewer);
  return better ? better : found;
}

}  // namespace starling::membership
