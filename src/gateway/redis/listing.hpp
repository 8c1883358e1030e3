#pragma once

#include "gateway/redis/job.hpp"

namespace starling::gateway::redis {

/// SCAN and KEYS.
StartJob list_keys;
/// RANDOMKEY.
StartJob pick_key;
/// DBSIZE.
StartJob count_keys;
/// FLUSHDB and FLUSHALL.
StartJob flush_keys;

/// Fails unless the options of a flush are none, SYNC or ASYNC.
Result<> check_flush_mode(Operands options);
/// Returns a job that deletes a bucket's atomic keys with the permission of `method`.
std::unique_ptr<Job> flush_bucket(Connection& connection, BytesView bucket, const Method& method);

}  // namespace starling::gateway::redis
