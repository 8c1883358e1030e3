#pragma once

#include "gateway/handlers/handler.hpp"
#include "gateway/results/describe.hpp"

/// The parameters and results of the bucket.* methods.
namespace starling::gateway {

void pack_buckets(wire::Packer& packer, const port::BucketsReply& reply);

/// Returns the action of bucket.list without options.
inline Action measure_buckets() { return op::Direct{port::BucketsRequest{}}; }

}  // namespace starling::gateway
