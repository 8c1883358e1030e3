#pragma once

#include "gateway/redis/job.hpp"

namespace starling::gateway::redis {

/// RENAME and RENAMENX. Copies the key, and deletes the source if that is unchanged; otherwise copies again.
StartJob rename_key;
/// COPY.
StartJob copy_key;

}  // namespace starling::gateway::redis
