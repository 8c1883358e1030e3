#pragma once

#include <string>

#include "gateway/describe.hpp"
#include "gateway/handlers/handler.hpp"

/// The parameters and results of the bucket.* methods.
namespace starling::gateway {

/// Packs a field with the level, or nothing if that is `standard`.
void pack_default_level(Fields& fields, std::string_view name, QuorumLevel level);
void pack_buckets(wire::Packer& packer, const port::BucketsReply& reply);

/// Returns the change for the audit log, as in "sessions conflicts=latest ttl_ms=60000".
std::string summary_of(const ring::BucketChange& change);

/// Returns the action of bucket.list without options.
inline Action measure_buckets() { return op::Direct{port::BucketsRequest{}}; }

}  // namespace starling::gateway
