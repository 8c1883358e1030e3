#pragma once

#include <map>
#include <set>
#include <utility>

#include "port/peers.hpp"
#include "topology/register.hpp"
#include "topology/ring_book.hpp"

namespace starling::topology {

/// What keeps reachable members from agreeing on the next ring.
struct Obstacles {
  std::set<NodeId> unadmitted{};  ///< have lost state; may include this node
  std::set<NodeId> conflicts{};   ///< as in RingBook
};

/// Exchanges reports with the other members: on each connection, and every second while this node has an obstacle.
/// They expose forgotten votes and conflicting rings, and say which members wait for their admission.
class VoterWatch {
 public:
  VoterWatch(NodeId self, const Register& votes, RingBook& book) : self_(self), votes_(votes), book_(book) {}

  /// Asks all members for a report. Call it after a restart, before the node votes.
  void ask_all(port::Outbox& out) const;
  void on_connected(NodeId peer, port::Outbox& out) const { report(peer, false, out); }
  void on_message(NodeId from, const wire::VoterReport& theirs, Instant now, port::Outbox& out);
  void on_ring() { unadmitted_until_.clear(); }
  void poll(const port::View& view, port::Outbox& out) const;

  Obstacles obstacles(Instant now) const;
  /// Returns, once, whether a peer has seen a vote that is missing from the disk.
  bool take_rollback() { return std::exchange(rolled_back_, false); }

 private:
  void report(NodeId peer, bool reply_wanted, port::Outbox& out) const;

  NodeId self_;
  const Register& votes_;
  RingBook& book_;
  std::map<NodeId, Instant> unadmitted_until_;
  bool rolled_back_{};
};

}  // namespace starling::topology
