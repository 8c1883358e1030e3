#include "membership/former_members.hpp"

#include <algorithm>
#include <utility>

namespace starling::membership {

void FormerMembers::on_ring(std::set<NodeId> ring, bool is_forced, const Members& members) {
  for (const NodeId node : ring_)
    if (const auto* member = members.find(node); is_forced && !ring.contains(node) && member != nullptr)
      forced_out_.push_back(*member);
  if (forced_out_.size() > forced_out_max) forced_out_.erase(forced_out_.begin(), forced_out_.end() - forced_out_max);
  ring_ = std::move(ring);
}

std::vector<NodeId> FormerMembers::take_expired(const Members& members, Instant now) {
  const auto before = std::exchange(former_since_, {});
  std::vector<NodeId> expired;
  if (members.all().size() == members.live().size()) return expired;
  for (const auto& [node, member] : members.all()) {
    if (!is_former(node, members)) continue;
    const Instant since = before.contains(node) ? before.at(node) : now;
    if (now >= since + retention)
      expired.push_back(node);
    else
      former_since_[node] = since;
  }
  return expired;
}

std::vector<wire::MemberUpdate> FormerMembers::take_due(const Members& members, Instant now) {
  const auto is_known = [&](const wire::MemberUpdate& one) { return members.find(one.node) != nullptr; };
  if (now < tried_ + (std::ranges::any_of(forced_out_, is_known) ? Duration(3s) : 1min)) return {};
  tried_ = now;
  std::vector<wire::MemberUpdate> due = forced_out_;
  std::erase_if(due, [&](const wire::MemberUpdate& one) {
    const auto has_its_address = [&](NodeId node) { return members.find(node)->peer == one.peer; };
    return std::ranges::any_of(members.live(), has_its_address);
  });
  return due;
}

}  // namespace starling::membership
