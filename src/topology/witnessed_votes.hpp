#pragma once

#include <map>

#include "port/outbox.hpp"
#include "ring/ring.hpp"
#include "topology/change_tickets.hpp"

namespace starling::topology {

/// The last vote on a ring that this node has seen of each peer. A peer that lacks it was rolled back. The votes are
/// saved, because the event that rolls one node back often restarts the others.
class WitnessedVotes {
 public:
  static constexpr const char* record_name = "ring_witnessed";

  explicit WitnessedVotes(ChangeTickets& tickets) : tickets_(tickets) {}

  /// Ignores what it cannot read, since a wrong vote would accuse a sound peer.
  void resume(BytesView record);
  void add(NodeId peer, const wire::WitnessedVote& vote);
  wire::WitnessedVote last_of(NodeId peer) const;
  /// Saves the votes of the ring's members, if they have changed or the last save has failed.
  void save(const ring::Ring& ring, port::Outbox& out);
  void on_stored(port::Ticket ticket, bool saved) { unsaved_ |= ticket == saving_ && !saved; }

 private:
  ChangeTickets& tickets_;
  std::map<NodeId, wire::WitnessedVote> votes_;
  port::Ticket saving_;
  bool unsaved_{};
};

/// Returns what two sightings of one voter prove together.
wire::WitnessedVote latest(const wire::WitnessedVote& a, const wire::WitnessedVote& b);

}  // namespace starling::topology
