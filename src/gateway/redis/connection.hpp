#pragma once

#include <cstdint>
#include <string>

#include "format/redis_buckets.hpp"
#include "gateway/channel.hpp"
#include "gateway/redis/parser.hpp"
#include "gateway/redis/server.hpp"
#include "redis/encoding/resp.hpp"

namespace starling::gateway::redis {

inline constexpr int databases = format::redis_databases;

/// Clients choose their commands by this version.
inline constexpr std::string_view redis_version = "7.0.0";

const Bytes& bucket_of(int database);

/// The state that a client sets on its connection.
struct Connection {
  Channel& channel;
  Server& server;
  std::uint64_t id{};
  resp::Version version = resp::Version::resp2;
  int database{};
  Bytes name{};

  /// Returns whether this site writes the selected database. Otherwise it has the role of a replica.
  bool is_master() const { return server.gateway.access.is_home_of(bucket_of(database)); }
  /// Fails with a refusal, since Redis takes keys of any length.
  Result<ring::Key> key(BytesView key_name) const {
    auto made = ring::Key::make_atomic(bucket_of(database), key_name);
    if (!made) made.error().code = ErrorCode::unsupported;
    return made;
  }
};

/// Returns the method whose permission a command needs.
inline const Method& method_for(bool writes) {
  const Method& get = protocol::method("atomic.get");
  const Method& put = protocol::method("atomic.put");
  return writes ? put : get;
}

std::unexpected<Error> unknown_subcommand(const Words& words, std::string_view known);

/// Runs a command that needs no stored data, and returns its encoded reply.
using Answer = Result<Bytes>(Connection& connection, const Words& words);

namespace connection_commands {
Answer auth, hello, role, select, client, ping, echo, time, config, command, acknowledge;
}

}  // namespace starling::gateway::redis
