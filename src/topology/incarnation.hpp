#pragma once

#include <cstdint>
#include <vector>

#include "base/random.hpp"
#include "port/outbox.hpp"
#include "ring/ring.hpp"
#include "topology/change_tickets.hpp"

namespace starling::topology {

/// This node's identity as a voter. Paxos lets an acceptor stop but not forget, so a node that has lost state ends its
/// incarnation and draws another. That one is *admitted* once a ring names it, and votes only on what follows that
/// ring.
class Incarnation {
 public:
  static constexpr const char* record_name = "incarnation";

  Incarnation(NodeId self, ChangeTickets& tickets) : self_(self), tickets_(tickets) {}

  /// `record` is empty for the first incarnation, which is 0.
  void resume(BytesView record);
  /// Draws the next one at random: a counter would be rolled back with the disk, and repeat.
  void renew(Random& random, port::Outbox& out);
  /// Returns to the first one.
  void reset(port::Outbox& out);
  void on_stored(port::Ticket ticket, bool saved) { unsaved_ |= ticket == saving_ && !saved; }
  /// Repeats a save that has failed.
  void poll(port::Outbox& out);

  std::uint64_t value() const { return value_; }
  bool is_named_in(const ring::Ring& ring) const;
  /// Also returns true if there is no ring to wait for: before the upgrade is finished, or for the only member.
  bool is_admitted_in(const ring::Ring& ring) const;
  /// Returns the members whose majority decides a proposal of this node: all voters, or the others until it is
  /// admitted. A majority of the others meets every majority of all in a member that has not forgotten.
  std::vector<NodeId> electorate(const ring::Ring& ring) const;

 private:
  void save(port::Outbox& out);

  NodeId self_;
  ChangeTickets& tickets_;
  std::uint64_t value_{};
  port::Ticket saving_;
  bool unsaved_{};
};

/// Returns the id in an incarnation's ballots, which thus differ from those that the node has forgotten.
inline NodeId ballot_owner(NodeId node, std::uint64_t incarnation) { return {node.value ^ incarnation}; }

}  // namespace starling::topology
