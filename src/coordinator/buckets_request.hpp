#pragma once

#include <map>
#include <set>

#include "coordinator/step.hpp"
#include "port/event.hpp"
#include "storage/commands.hpp"

namespace starling::coordinator {

/// Estimates the sizes of the buckets: sums the counters of all members that answer, and divides by the mean number of
/// replicas per partition among them. Waits for a late member only if some partition has no other replica.
class BucketsRequest {
 public:
  explicit BucketsRequest(port::ClientToken client) : client_(client) {}

  Progress begin(Step& step);
  Progress on_storage(Result<storage::Answer> answer, Step& step);
  Progress on_message(NodeId from, const wire::BucketSizesReply& reply, Step& step);
  Progress on_late(Step& step);
  Progress on_peer_lost(NodeId peer, Step& step);
  void on_deadline(Step& step) { finish(step); }

 private:
  struct Coverage {
    std::uint64_t replicas{};  ///< of all partitions, on the members that have answered
    std::uint32_t missing{};   ///< partitions with none of them
  };

  Coverage coverage(const ring::Ring& ring) const;
  Progress advance(Step& step);
  Progress finish(Step& step);

  port::ClientToken client_;
  std::set<NodeId> awaited_;
  std::set<NodeId> answered_;
  std::map<Bytes, wire::BucketSize> sums_;
  bool truncated_{};
  bool late_{};
};

}  // namespace starling::coordinator
