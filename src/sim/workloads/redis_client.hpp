#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "gateway/redis/server.hpp"
#include "sim/check/atomic_history.hpp"
#include "sim/world/host.hpp"

/// Operations on atomic keys as Redis commands, on database 0.
namespace starling::sim {

inline constexpr BytesView redis_bucket = "redis0";

/// A reply without its framing. Nested arrays are flattened.
struct RedisReply {
  std::optional<Error> error{};
  std::vector<std::optional<Bytes>> items{};  ///< nothing stands for a null
};

/// Sends inline commands as one pipeline, on a connection of their own. Calls `done` later with their replies, which
/// end early if the process is down or dies.
void send_pipeline(Host& host, const std::vector<Bytes>& commands, gateway::redis::Settings settings,
                   std::function<void(std::vector<RedisReply>)> done);
/// The same with the default settings, for the last reply alone.
void call_redis(Host& host, const std::vector<Bytes>& commands, std::function<void(std::optional<RedisReply>)> done);

/// Returns the commands of an operation that compares no version. An add with a TTL is a transaction. `as_script`
/// gives what libraries send instead.
std::vector<Bytes> redis_commands(const AtomicOp& op, bool as_script);
/// Returns what a successful reply to those commands says.
AtomicAnswer redis_answer(const AtomicOp& op, const RedisReply& reply);

}  // namespace starling::sim
