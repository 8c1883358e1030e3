#pragma once

#include <cstddef>

#include "health/observe/roster.hpp"
#include "topology/cluster_record.hpp"
#include "topology/conductor.hpp"
#include "transfer/transfer.hpp"

namespace starling::admin {

/// Drives the conductor, which proposes the rings of a change. It tells the conductor who asks to join, who is
/// impaired, and how far this node's transfers have come.
class RingChanges {
 public:
  RingChanges(const health::Roster& roster, const topology::ClusterRecord& record, topology::Conductor& conductor,
              topology::Joiners& joiners, transfer::Transfer& transfer)
      : roster_(roster), record_(record), conductor_(conductor), joiners_(joiners), transfer_(transfer) {}

  void start(const port::View& view, port::Outbox& out);
  /// Call it after the transfer module has the ring, or this node would report that it has nothing to fetch.
  void on_ring(const port::View& view, port::Outbox& out);
  /// Records the request and answers it. Follow it by look(), which may begin the join.
  void on_join_ask(NodeId from, const wire::JoinAsk& ask, const port::View& view, port::Outbox& out);
  void look(const port::View& view, port::Outbox& out);
  void on_report(NodeId from, const wire::ChangeReport& report, const port::View& view, port::Outbox& out);
  void on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out);
  /// A client wants to know how the change goes: the others are asked to tell us too, for the next time.
  void ask_around(const port::View& view, port::Outbox& out);
  void after_step(const port::View& view, port::Outbox& out);

  topology::Conductor& conductor() { return conductor_; }
  const topology::Conductor& conductor() const { return conductor_; }
  /// Returns what the conductor has to know.
  topology::Situation situation(const port::View& view) const;
  wire::ChangeReport own_report(const port::View& view) const;

 private:
  const health::Roster& roster_;
  const topology::ClusterRecord& record_;
  topology::Conductor& conductor_;
  topology::Joiners& joiners_;
  transfer::Transfer& transfer_;
  std::size_t arriving_{};  ///< when the conductor looked last
  std::size_t leftovers_{};
};

}  // namespace starling::admin
