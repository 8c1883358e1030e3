#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "kvcli/output/json_of.hpp"
#include "starling/types.hpp"

/// The members of a cluster, in words.
namespace starling::cli {

/// By its name, its id, or its peer address; or by its host or machine, if none of `members` matches exactly.
bool is_named(const api::Member& member, const std::string& words, const std::vector<api::Member>& members);
/// The name of a member, if it has one; else its id.
template <class Node>
std::string name_of(const std::vector<Node>& members, const std::string& id) {
  const auto member = std::ranges::find(members, id, &Node::id);
  return member == members.end() || member->name.empty() ? id : member->name;
}

template <class Node>
std::string names_of(const std::vector<Node>& members, const std::vector<std::string>& ids) {
  std::string names;
  for (const std::string& id : ids) names += (names.empty() ? "" : ", ") + name_of(members, id);
  return names;
}

/// By name, node2 before node10.
bool comes_before(const api::Member& one, const api::Member& other);

/// In how many partitions' lists each member of a ring is, by its place among the ring's members: in
/// a ring that changes the present lists, and the next ones.
struct Loads {
  std::vector<std::uint32_t> present;
  std::vector<std::uint32_t> next;

  explicit Loads(const api::RingInfo& ring);
  /// "85", or "85 → 64" for one that it changes.
  std::string in_words(std::size_t member) const;
};

/// Returns the heading of a column of machines, which is empty if no member names one.
std::string machine_heading(const std::vector<api::Member>& members);

}  // namespace starling::cli
