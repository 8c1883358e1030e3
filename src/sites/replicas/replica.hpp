#pragma once

#include <cstdint>
#include <set>
#include <utility>

#include "port/site_progress.hpp"
#include "sites/replicas/write_signal.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites {

/// Serves the requests of wire/feed_messages.hpp from this node's storage.
class Replica {
 public:
  Replica(Runner& runner, const std::set<PartitionId>& recovering, const WriteSignal& writes,
          port::SiteProgress& progress);

  /// Ends the passes that are under way: their first pages have promised rows that may be gone.
  void on_rows_lost() { ++losses_; }
  /// Returns the replicas that may have the rows for which an offer waits here, and forgets them.
  std::set<NodeId> take_peers_ahead() { return std::exchange(peers_ahead_, {}); }

 private:
  /// Fails unless this node takes the partition's writes, in this version if one is given.
  Result<> check_owner(PartitionId partition, std::optional<Epoch> version = {}) const;
  /// Also fails unless it has all of the partition.
  Result<> check_complete(PartitionId partition, std::optional<Epoch> version = {}) const;
  wire::ReplicaBoot boot_for(PartitionId partition) const;
  Result<storage::RemainingKeys> keys_to_read(const wire::PartitionRead& read) const;

  void on_read(NodeId from, wire::ReplicaRead request, Callback<wire::ReplicaReadReply> then);
  void on_held(NodeId from, const wire::ReplicaHeld& request, Callback<wire::ReplicaHeldReply> then);
  void list_held(storage::RemainingKeys keys, causal::Seen held, Callback<wire::ReplicaHeldReply> then);
  void on_survey(NodeId from, wire::ReplicaSurvey request, Callback<wire::ReplicaSurveyReply> then);
  void on_apply(NodeId from, wire::ReplicaApply request, Callback<wire::ReplicaApplyReply> then);
  void merge(NodeId puller, wire::ReplicaApply request, Callback<wire::ReplicaApplyReply> then);
  void note_behind(NodeId puller, PartitionId partition);
  void on_confirmed(NodeId from, wire::ConsumerConfirmed report, const Callback<wire::Acknowledged>& then);
  void on_delivered(NodeId from, const wire::LinkDelivered& report, const Callback<wire::Acknowledged>& then);

  Runner& runner_;
  std::uint64_t losses_{};
  const std::set<PartitionId>& recovering_;
  const WriteSignal& writes_;
  port::SiteProgress& progress_;
  std::set<NodeId> peers_ahead_;
};

}  // namespace starling::sites
