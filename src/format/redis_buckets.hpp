#pragma once

#include <string>

#include "base/bytes.hpp"

/// The databases of the Redis port are the atomic keys of the buckets redis0 to redis15.
namespace starling::format {

inline constexpr int redis_databases = 16;

inline Bytes redis_bucket(int database) { return "redis" + std::to_string(database); }

inline bool is_redis_bucket(BytesView bucket) {
  if (!bucket.starts_with("redis")) return false;
  for (int database = 0; database < redis_databases; ++database)
    if (bucket == redis_bucket(database)) return true;
  return false;
}

}  // namespace starling::format
