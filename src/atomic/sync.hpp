#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "atomic/ceiling.hpp"
#include "atomic/step.hpp"

namespace starling::atomic {

/// Decides whether this node may vote. Paxos assumes that acceptors never forget, but disks are damaged and rolled
/// back. So after a start each neighbour is asked for its highest round, which bounds forgotten promises, and for our
/// last vote, which exposes a rollback.
class Sync {
 public:
  /// `damaged`: the stored ceiling may be too low. `recovering`: the partitions that may lack rows; kept by reference.
  /// `witnessed`: the record of save_witnessed(). `crashed`: the last process did not stop cleanly.
  Sync(Ceiling& ceiling, BytesView witnessed, bool damaged, bool crashed, const std::set<PartitionId>& recovering);

  /// Reports that the node has confirmed its actors.
  void on_ready() { ready_ = true; }
  /// Asks the neighbours that have not answered, and ends the start when enough have. Call it for each new ring too.
  void poll(Step& step);
  /// Asks the peer, unless it has answered.
  void ask(NodeId peer, Step& step);
  /// Records a durable vote of the peer, for this node's proposal or for its own.
  void witness(NodeId peer, Epoch version, const wire::AtomicSyncReply::Vote& vote);
  /// Saves these votes if they have changed, so that they expose a rollback after this node has restarted.
  void save_witnessed(Step& step);

  void on_message(NodeId from, const wire::AtomicSync& request, Step& step);
  void on_message(NodeId from, const wire::AtomicSyncReply& reply, Step& step);
  void on_storage(wire::RequestId request, Result<storage::Answer>& answer, Step& step);

  bool starting() const { return ready_ && !started_; }
  bool has_lost_data() const { return damaged_ || !recovering_.empty(); }
  /// Fails with `not_ready` while the node must not vote on the partition's keys.
  Result<> may_vote(PartitionId partition, const port::View& view) const;
  /// Returns whether this node may lack a vote without knowing it. Damage to the end of the log looks like a torn
  /// write, and in a blackout the other voter has not saved its record either. Until anti-entropy has run, proposers
  /// therefore also wait for the replicas that they do not need.
  bool may_lack_votes(Instant now) const { return crashed_ && first_poll_ && now < *first_poll_ + 30s; }
  /// Returns whether this node cannot vote yet, and may hold the only trace of a vote that another has lost.
  bool starts_after_crash() const { return crashed_ && !started_; }
  /// Returns the highest round that this node may have promised before its start.
  std::uint64_t floor() const { return floor_; }
  /// Returns how many other replicas of the partition floor() accounts for.
  std::size_t heard(PartitionId partition, const ring::Ring& ring) const;
  std::size_t heard() const { return heard_.size(); }
  /// Returns, once, whether a vote is missing from the disk.
  bool take_rollback() { return std::exchange(rolled_back_, false); }

 private:
  struct Question {
    wire::RequestId request;
    Instant sent{};
  };

  Ceiling& ceiling_;
  bool damaged_;
  bool crashed_;
  const std::set<PartitionId>& recovering_;
  std::uint64_t floor_;
  bool ready_{};
  bool started_{};
  bool rolled_back_{};
  std::optional<Instant> first_poll_;
  std::set<NodeId> heard_;
  std::map<NodeId, Question> asked_;
  std::set<wire::RequestId> lookups_;  ///< of our last votes
  std::map<NodeId, std::pair<Epoch, wire::AtomicSyncReply::Vote>> witnessed_;
  bool witnessed_changed_{};
};

}  // namespace starling::atomic
