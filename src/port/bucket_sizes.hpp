#pragma once

#include <vector>

#include "ring/ring.hpp"
#include "storage/commands.hpp"
#include "wire/bucket_messages.hpp"

/// One node's contribution to bucket.list, as a replica or as the coordinator.
namespace starling::port {

/// Returns the command that measures the partitions whose reads go to `self`.
storage::MeasureBuckets measure_buckets(const ring::Ring& ring, NodeId self);
wire::BucketSizesReply bucket_sizes_reply(wire::RequestId request, Result<storage::Answer>&& answer);

/// Keeps the wire::listed_buckets_max largest buckets, and returns whether there were more.
bool keep_largest(std::vector<wire::BucketSize>& buckets);

}  // namespace starling::port
