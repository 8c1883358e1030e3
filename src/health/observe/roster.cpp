#include "health/observe/roster.hpp"

namespace starling::health {

std::vector<wire::FoundingPropose::Contact> Roster::contacts() const {
  std::vector<wire::FoundingPropose::Contact> contacts;
  for (const auto& member : membership.members())
    if (member.peer && ring().find(member.node)) contacts.push_back({member.node, member.peer});
  return contacts;
}

std::set<NodeId> member_ids(const ring::Ring& ring) {
  std::set<NodeId> ids;
  for (const ring::Member& member : ring.members()) ids.insert(member.id);
  return ids;
}

}  // namespace starling::health
