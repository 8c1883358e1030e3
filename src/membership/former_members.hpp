#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "membership/members.hpp"
#include "membership/schedule.hpp"

namespace starling::membership {

/// Decides which nodes gossip may forget. A *former member* is neither in the ring nor alive. It is not contacted any
/// more, and is erased after an hour, by which time all others have heard of its end.
///
/// Gossip needs no tombstones: a node that returns is kept out by the ring, which gives it no partitions and no vote.
class FormerMembers {
 public:
  static constexpr Duration retention = 1h;
  static constexpr std::size_t forced_out_max = 16;

  /// `is_forced`: the ring begins a lineage, so the members that it drops were removed by force.
  void on_ring(std::set<NodeId> ring, bool is_forced, const Members& members);
  const std::set<NodeId>& ring() const { return ring_; }
  /// Until there is a ring, every node counts as a member.
  bool is_in_ring(NodeId node) const { return ring_.empty() || ring_.contains(node); }
  bool is_former(NodeId node, const Members& members) const { return !is_in_ring(node) && !members.is_live(node); }

  /// Returns the former members to erase. Call it about once a second.
  std::vector<NodeId> take_expired(const Members& members, Instant now);

  /// The last members that were removed by force. They may live on as a cluster that has removed this node, and neither
  /// side would notice without trying the other.
  const std::vector<wire::MemberUpdate>& forced_out() const { return forced_out_; }
  void set_forced_out(std::vector<wire::MemberUpdate> members) { forced_out_ = std::move(members); }
  /// Returns those of them to try now: every few seconds until they are erased, and then once a minute.
  std::vector<wire::MemberUpdate> take_due(const Members& members, Instant now);

 private:
  std::set<NodeId> ring_;
  std::map<NodeId, Instant> former_since_;
  std::vector<wire::MemberUpdate> forced_out_;  ///< oldest first
  Instant tried_{};
};

}  // namespace starling::membership
