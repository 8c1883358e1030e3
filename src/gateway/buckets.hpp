#pragma once

#include <string>

#include "gateway/arguments.hpp"
#include "wire/msgpack_packer.hpp"

/// The parameters and results of the bucket.* methods.
namespace starling::gateway {

Action decode_bucket_list(Arguments& arguments);
Action decode_bucket_set(Arguments& arguments);
void pack_buckets(wire::Packer& packer, const port::BucketsReply& reply);

/// Returns the change for the audit log, as in "sessions conflicts=latest ttl_ms=60000".
std::string summary_of(const ring::BucketChange& change);

}  // namespace starling::gateway
