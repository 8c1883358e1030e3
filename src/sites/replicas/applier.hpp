#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "sites/replicas/problem.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites {

struct FailedPartition {
  PartitionId partition;
  Problem error;
};

/// Returns the size of the rows' keys and objects.
std::uint64_t bytes_of(const std::vector<wire::Row>& rows);

/// Returns an offer that adds nothing. A replica that cannot meet it fetches the rows with these dots.
inline wire::PartitionRows demand_for(PartitionId partition, const causal::Seen& dots) {
  return {.partition = partition, .offer = {{.required = dots, .seen = dots}}};
}

/// Hands the rows and offers of a link to the replicas at its sink.
///
/// It keeps no hints. A replica that misses rows cannot meet the next offer, and then fetches them from the puller.
/// If all replicas lack some relayed dots of an offer (causal/offer.hpp), it tells them to stop waiting for those.
class Applier {
 public:
  explicit Applier(Runner& runner) : runner_(runner) {}

  /// Acts as LocalSite::apply().
  void apply(ClusterId source, const std::vector<wire::PartitionRows>& pages,
             std::function<void(std::vector<FailedPartition>)> then);

 private:
  struct PageQuorum;
  struct Round;
  struct Batch;

  void send(NodeId replica, Batch batch, const std::shared_ptr<Round>& round);
  void record(Round& round, NodeId replica, const std::vector<std::size_t>& indexes,
              Result<wire::ReplicaApplyReply> reply);

  Runner& runner_;
  std::map<NodeId, std::uint64_t> unanswered_bytes_;
};

}  // namespace starling::sites
