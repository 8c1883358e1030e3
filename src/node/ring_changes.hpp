#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "port/outbox.hpp"
#include "ring/ring.hpp"
#include "topology/conductor.hpp"

namespace starling::node {

struct Cluster;

/// What a change of the ring means for one node: it tells all its rooms when there is a newer ring, the
/// conductor what this node has done for it, and all others the ring that was decided here.
class RingChanges {
 public:
  void start(Cluster& cluster, Instant now, port::Outbox& out);
  /// A ring that a majority has decided, as we know or were told: when there is room for what it gives to us it is
  /// saved, and then gone by.
  void take(Cluster& cluster, ring::Ring ring, Instant now, port::Outbox& out);
  void on_saved(Cluster& cluster, const Result<storage::Answer>& answer, Instant now, port::Outbox& out);
  void on_join_ask(Cluster& cluster, NodeId from, const wire::JoinAsk& ask, Instant now, port::Outbox& out);
  void on_report(Cluster& cluster, NodeId from, const wire::ChangeReport& report, Instant now, port::Outbox& out);
  void on_timer(Cluster& cluster, port::Ticket ticket, Instant now, port::Outbox& out);
  /// A client wants to know how the change goes: the others are asked to tell us too, for the next time.
  void ask_around(Cluster& cluster, Instant now, port::Outbox& out);
  void after_step(Cluster& cluster, Instant now, port::Outbox& out);

 private:
  void be_fenced(Cluster& cluster, port::Outbox& out) const;
  void adopt(Cluster& cluster, const ring::Ring& before, Instant now, port::Outbox& out);

  std::optional<ring::Ring> next_;  ///< waits for room
  Epoch decided_here_;              ///< the last ring that this node has decided
  std::size_t arriving_{};          ///< when the conductor looked last
  std::size_t leftovers_{};
};

std::set<NodeId> member_ids(const ring::Ring& ring);
/// Of this node's part of the change that is under way.
wire::ChangeReport report_change(const Cluster& cluster, const port::View& view);
/// Returns what the conductor has to know.
topology::Situation situation_of(const Cluster& cluster, const port::View& view);
ring::Member member_of(const wire::JoinAsk& ask);
/// Where they may be found.
std::vector<wire::FoundingPropose::Contact> contacts_of_members(const Cluster& cluster);

}  // namespace starling::node
