#pragma once

#include <map>
#include <vector>

#include "port/outbox.hpp"
#include "port/peers.hpp"

namespace starling::topology {

/// Tracks which members have stored which ring, and answers their questions about this node's.
class EpochWatch {
 public:
  explicit EpochWatch(NodeId self) : self_(self) {}

  /// Returns the other members that have not confirmed `epoch` or a later one.
  std::vector<NodeId> unaware(Epoch epoch, const ring::Ring& ring) const;
  /// Returns whether every reachable member has confirmed `epoch`.
  bool confirmed_by_reachable(Epoch epoch, const port::View& view) const;
  /// Asks the reachable members that have not confirmed `epoch`. Messages can be lost, so callers repeat it.
  void ask(Epoch epoch, const port::View& view, port::Outbox& out) const;

  void on_message(NodeId from, const wire::EpochReport& report, const ring::Ring& ring, port::Outbox& out);
  /// Answers the members that wait for this ring.
  void on_ring(const ring::Ring& ring, port::Outbox& out);
  /// Forgets its confirmation: it may return with an older directory.
  void on_peer_lost(NodeId peer) { confirmed_.erase(peer); }

 private:
  NodeId self_;
  std::map<NodeId, Epoch> confirmed_;
  std::map<NodeId, Epoch> askers_;  ///< and the epoch that each waits for
};

}  // namespace starling::topology
