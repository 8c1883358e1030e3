#pragma once

#include "gateway/redis/job.hpp"

namespace starling::gateway::redis {

/// INFO.
StartJob gather_info;
/// INFO inside a transaction, where it lacks the keyspace.
Answer local_info;

}  // namespace starling::gateway::redis
