#pragma once

#include "gateway/handlers/handler.hpp"

/// The parameters of the bucket.* methods.
namespace starling::gateway {

/// Returns the action of bucket.list without options.
inline Action measure_buckets() { return op::Direct{port::BucketsRequest{}}; }

}  // namespace starling::gateway
