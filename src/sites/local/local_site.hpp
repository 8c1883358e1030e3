#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "health/observe/reaches.hpp"
#include "port/site_progress.hpp"
#include "sites/replicas/applier.hpp"
#include "sites/replicas/replica.hpp"
#include "sites/replicas/survey.hpp"
#include "sites/replicas/write_signal.hpp"
#include "sites/runner/runner.hpp"
#include "sites/source/site_server.hpp"

namespace starling::sites {

/// What a cluster does among its own nodes for its links and consumers. The rules of Runner apply.
class LocalSite {
 public:
  /// `recovering`: this node's recovering partitions; kept by reference.
  LocalSite(wire::ReplicaBoot boot, const std::set<PartitionId>& recovering, const health::Reaches& reaches);
  LocalSite(const LocalSite&) = delete;
  LocalSite& operator=(const LocalSite&) = delete;

  Runner& runner() { return runner_; }
  const port::SiteProgress& progress() const { return progress_; }
  /// Returns a time at which this process was running already, or 0.
  std::uint64_t running_since_ms() const { return running_since_ms_; }

  /// Returns whether this node is the first of the partition's replicas that is reachable and complete. One that is
  /// starting, stopping, full or slow comes last. Two nodes may both think so while their views differ.
  /// For a link from `source`, one that has long been unable to reach it gives way to those that can.
  bool is_puller(PartitionId partition, ClusterId source = {}) const;

  /// Surveys the replicas. A partition is left out if no majority of them has answered. With `closes_gaps`, a
  /// fragmented set has more dots than the replica, in place of an abbreviation.
  void survey(const std::vector<PartitionId>& partitions, std::function<void(std::vector<Surveyed>)> then,
              bool closes_gaps = false);
  /// Sends rows and offers from `source` to all replicas. A partition succeeds once a write's majority has stored its
  /// rows, and so has this node if it is a replica. Its offer may still be waiting then.
  void apply(ClusterId source, const std::vector<wire::PartitionRows>& partitions,
             std::function<void(std::vector<FailedPartition>)> then) {
    applier_.apply(source, partitions, std::move(then));
  }
  /// These two update the SiteProgress of all reachable replicas.
  void confirm(const std::string& consumer, const std::vector<wire::Confirmation>& confirmations,
               const std::optional<Bytes>& bucket = {});
  void deliver(ClusterId source, const std::vector<wire::LinkDelivered::Partition>& partitions,
               const std::optional<wire::Neighbours>& neighbours);
  /// Keeps this node's SiteProgress up to date. Call it about once a second.
  void poll();

  /// Sets the handler for a kind of Runner::call(). It gets only the requests that pass identify_caller(), and must
  /// check their contents.
  template <class Request>
  void serve_sites(std::function<void(const Caller&, Request, Callback<typename Request::Reply>)> handler) {
    server_.handlers().add<Request>(std::move(handler));
  }

  // The node's side. These need no Runner::run().
  SiteServer& server() { return server_; }
  WriteSignal& writes() { return writes_; }
  Replica& replica() { return replica_; }
  void on_ring(const ring::Ring& ring) { progress_.on_ring(ring, runner_.self()); }

 private:
  void on_read(const Caller& caller, wire::SiteRead request, Callback<wire::SiteReadReply> then);
  void on_checkpoint(const Caller& caller, wire::SiteCheckpoint request, Callback<wire::SiteCheckpointReply> then);

  const std::set<PartitionId>& recovering_;
  const health::Reaches& reaches_;
  Runner runner_;
  port::SiteProgress progress_;
  WriteSignal writes_{runner_};
  SiteServer server_{runner_};
  Applier applier_{runner_};
  Replica replica_;
  std::uint64_t running_since_ms_{};
};

}  // namespace starling::sites
