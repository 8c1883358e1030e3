#pragma once

#include <cstdint>
#include <string>

#include "gateway/channel.hpp"
#include "gateway/redis/parser.hpp"
#include "redis/resp.hpp"
#include "gateway/redis_buckets.hpp"

namespace starling::gateway::redis {

inline constexpr int databases = redis_databases;

inline Bytes bucket_of(int database) { return redis_bucket(database); }

/// The state that a client sets on its connection.
struct Connection {
  Channel& channel;
  std::uint64_t id{};
  resp::Version version = resp::Version::resp2;
  int database{};
  Bytes name{};
};

/// Runs a command that needs no stored data, and returns its encoded reply.
using Answer = Result<Bytes>(Connection& connection, const Words& words);

namespace connection_commands {
Answer auth, hello, select, client, ping, echo, time, info, config, command, acknowledge;
}

}  // namespace starling::gateway::redis
