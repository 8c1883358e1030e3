#pragma once

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "repair/step.hpp"
#include "transfer/pull.hpp"

namespace starling::repair {

/// Pulls a set of partitions from their other replicas, several at a time if those are far away, until each is done:
///
/// - A barrier is done when every unfenced replica has been pulled.
/// - A resync tries every replica, and needs one that has lost nothing. If none is left, it needs an answer from all.
class Resync {
 public:
  using Purpose = transfer::Pull::Purpose;

  /// Replaces any earlier work. Call it for each new placement.
  void begin(Purpose purpose, std::set<PartitionId> partitions, const Config& config);
  /// Returns whether a resync will fetch all that the partition lacks.
  bool covers(PartitionId partition) const { return purpose_ == Purpose::resync && wanted_.contains(partition); }
  bool idle() const { return wanted_.empty(); }
  /// Returns the partitions that were finished since the last call.
  std::vector<PartitionId> take_done() { return std::exchange(done_, {}); }

  /// Handles timeouts, and starts the next pull.
  void advance(transfer::Pace& pace, Step& step);
  std::optional<Instant> due(const transfer::Pace& pace) const;
  void on_peer_lost(NodeId peer);
  /// Both return false for an answer to another caller.
  bool on_storage(port::Ticket ticket, Result<storage::Answer>& answer, transfer::Pace& pace, Step& step);
  bool on_reply(NodeId from, wire::PullReply& reply, transfer::Pace& pace, Step& step);

 private:
  struct Attempt {
    PartitionId partition;
    std::vector<NodeId> untried{};
    std::set<NodeId> unanswered{};
    bool has_complete_source{};
  };

  struct Lane {
    transfer::Pull pull;
    std::optional<Attempt> attempt{};
  };

  Attempt plan(PartitionId partition, const Step& step) const;
  void advance(Lane& lane, Step& step);
  bool record(Lane& lane, transfer::Pull::Progress progress) const;

  Purpose purpose_{};
  std::vector<Lane> lanes_;
  std::set<PartitionId> wanted_;
  std::set<PartitionId> round_;  ///< those that the present round has not begun
  std::vector<PartitionId> done_;
  std::size_t open_lanes_{1};
  Instant next_round_;
};

}  // namespace starling::repair
