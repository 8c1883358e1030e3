#pragma once

#include "backup/redis_connection.hpp"

namespace starling::backup {

struct RedisImportOptions {
  RedisSource source;  ///< without a database, all are copied
  std::string pattern = "*";
  std::optional<std::string> bucket;  ///< replaces the bucket of the database's number
  bool replace{};                     ///< keys that have another value or deadline
  bool cluster_node{};                ///< the source may be one node of a Redis Cluster
  bool allow_stale{};                 ///< the source may be a replica that has lost its primary
  bool allow_evictions{};             ///< the source may evict keys during the copy
};

/// A key counts twice if SCAN repeats it.
struct RedisImportCounts {
  std::uint64_t written{}, unchanged{}, skipped{}, failed{};
  std::uint64_t expired{};    ///< or deleted during the copy
  std::string first_skipped;  ///< names the key and its database
};

/// Copies the keys of a running Redis server to atomic keys. Reports each key that it cannot take to the observer, and
/// also why it stops early. Fails only before the first key.
Outcome<RedisImportCounts> import_redis(const Environment& environment, const RedisImportOptions& options);

}  // namespace starling::backup
