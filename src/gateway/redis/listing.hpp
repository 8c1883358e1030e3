#pragma once

#include <memory>

#include "gateway/redis/commands.hpp"
#include "gateway/redis/job.hpp"

namespace starling::gateway::redis {

/// Returns the job for SCAN, KEYS or DBSIZE.
Result<std::unique_ptr<Job>> list_keys(Connection& connection, const Invocation& invocation);
/// Returns the job for FLUSHDB or FLUSHALL. Fails unless the caller may write all databases concerned.
Result<std::unique_ptr<Job>> flush_keys(Connection& connection, const Invocation& invocation);

}  // namespace starling::gateway::redis
