#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "membership/membership.hpp"
#include "port/client.hpp"
#include "port/outbox.hpp"
#include "port/peers.hpp"
#include "port/tickets.hpp"

namespace starling::health {

/// Finds the members whose disk commits much more slowly than those of the others, so that requests can avoid them.
///
/// Each node times its own commits, one at a time. While they take long it exchanges latencies with a few members.
/// If it stays an outlier for a few seconds it declares itself slow to all. A cluster of fast disks sends no messages.
class SlowDisks {
 public:
  explicit SlowDisks(NodeId self) : self_(self) {}

  /// Starts timing the command if it writes and no other is being timed.
  void on_submitted(const port::Store& store, Instant now);
  void on_stored(const port::StorageAnswered& stored, Instant now);
  void on_message(NodeId from, const wire::CommitLatency& report, Instant now, port::Outbox& out);
  /// Ends a measuring period. Call it once a second.
  void tick(const port::View& view, const membership::Membership& gossip, port::Tickets& tickets, port::Outbox& out);

  /// Returns the slow members, possibly this node too, with their commit latencies.
  const std::map<NodeId, Duration>& members() const { return slow_; }

 private:
  struct Sample {
    port::Ticket ticket;
    Instant submitted;
  };
  struct Report {
    Duration latency{};
    Instant received;
  };

  /// Updates `latency_`. Returns false if the period had no commit.
  bool measure(Instant now);
  /// Returns the median of the other members' latencies, or zero if none has reported.
  Duration peer_median() const;

  NodeId self_;
  std::optional<Sample> pending_;
  Duration total_{};  ///< of this period's samples
  std::int64_t samples_{};
  Duration latency_{};  ///< the mean of the last period that had a commit
  int strikes_{};       ///< rises with each period as an outlier, falls with each other one
  std::map<NodeId, Report> reports_;
  std::map<NodeId, Duration> slow_;
};

/// Describes a slow disk for `status`.
port::Problem slow_disk_problem(std::string_view node_name, Duration latency);

}  // namespace starling::health
