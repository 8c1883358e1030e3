#include "membership/node_names.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/node_name.hpp"
#include "base/spelling.hpp"

namespace starling::membership {

namespace {

constexpr std::size_t names_max = 8;

}  // namespace

std::vector<Named> everybody(const std::vector<wire::MemberUpdate>& members,
                             const std::vector<wire::JoinAsk>& joiners) {
  std::vector<Named> all;
  for (const auto& member : members) all.push_back({member.node, member.name, member.peer});
  for (const auto& joiner : joiners)
    if (std::ranges::find(all, joiner.node, &Named::node) == all.end())
      all.push_back({joiner.node, joiner.name, joiner.peer});
  return all;
}

std::vector<Named> everybody(const Membership& membership, const std::vector<wire::JoinAsk>& joiners) {
  std::vector<Named> all = everybody(membership.members(), joiners);
  for (const NodeId node : membership.ring_members())
    if (!membership.known(node) && std::ranges::count(joiners, node, &wire::JoinAsk::node) == 0)
      all.push_back({node, to_string(node), {}});
  return all;
}

std::string short_name_of(const membership::Membership& membership, NodeId node) {
  const auto* known = membership.find(node);
  return known && !known->name.empty() ? known->name : to_string(node);
}

std::string name_of(const membership::Membership& membership, NodeId node) {
  const auto* known = membership.find(node);
  return known && !known->name.empty() ? fmt::format("node '{}'", known->name)
                                       : fmt::format("node {}", to_string(node));
}

std::string full_name_of(const membership::Membership& membership, NodeId node) {
  const auto* known = membership.find(node);
  const std::string name = name_of(membership, node);
  return known && known->peer ? fmt::format("{} ({})", name, to_string(known->peer)) : name;
}

std::string title(const wire::MemberUpdate& member) {
  if (member.name.empty() && !member.peer) return fmt::format("node {}", to_string(member.node));
  return fmt::format("node '{}' ({})", member.name, to_string(member.peer));
}

std::string listed(std::vector<std::string> names) {
  std::ranges::sort(names);
  const std::size_t told = std::min(names.size(), names_max);
  std::string list;
  for (std::size_t i = 0; i < told; ++i) list += (i == 0 ? "" : i + 1 == names.size() ? " and " : ", ") + names[i];
  if (names.size() > told) list += fmt::format(" and {} more", names.size() - told);
  return list;
}

std::vector<NodeId> find_nodes(const port::NodeName& name, const std::vector<Named>& known) {
  const auto is_exact = [&](const Named& one) {
    return one.name == name.words || to_string(one.node) == name.words || (name.address && one.peer == *name.address);
  };
  const bool exact = std::ranges::any_of(known, is_exact);
  std::vector<NodeId> meant;
  for (const Named& one : known)
    if (exact ? is_exact(one) : is_default_name_on(one.name, name.words)) meant.push_back(one.node);
  return meant;
}

Result<NodeId> find_node(const port::NodeName& name, const std::vector<Named>& known) {
  const std::vector<NodeId> meant = find_nodes(name, known);
  const auto is_meant = [&](const Named& one) { return std::ranges::count(meant, one.node) > 0; };
  const auto found = std::ranges::find_if(known, is_meant);
  if (found == known.end()) {
    const auto nearest =
        std::ranges::min_element(known, {}, [&](const Named& one) { return edits(name.words, one.name); });
    return fail(ErrorCode::not_found,
                fmt::format("no node is called '{}'{}; 'kvcli cluster status' lists them", name.words,
                            nearest == known.end() ? "" : fmt::format(" (did you mean '{}'?)", nearest->name)));
  }
  if (const auto twin = std::find_if(found + 1, known.end(), is_meant); twin != known.end())
    return fail(ErrorCode::invalid, fmt::format("two nodes are called '{}': {} at {} and {} at {}; name it by its id",
                                                name.words, to_string(found->node), to_string(found->peer),
                                                to_string(twin->node), to_string(twin->peer)));
  return found->node;
}

}  // namespace starling::membership
