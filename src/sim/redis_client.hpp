#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "sim/check/atomic_history.hpp"
#include "sim/host.hpp"

/// Operations on atomic keys as Redis commands, on database 0.
namespace starling::sim {

inline constexpr BytesView redis_bucket = "redis0";

/// The last reply to some commands, without its framing. Nested arrays are flattened.
struct RedisReply {
  std::optional<Error> error{};
  std::vector<std::optional<Bytes>> items{};  ///< nothing stands for a null
};

/// Sends inline commands on a connection of their own. Calls `done` later, with nothing if the process is down or dies
/// first.
void call_redis(Host& host, const std::vector<Bytes>& commands, std::function<void(std::optional<RedisReply>)> done);

/// Returns the commands of an operation that compares no version. An add with a TTL is a transaction.
std::vector<Bytes> redis_commands(const AtomicOp& op);
/// Returns what a successful reply to those commands says.
AtomicAnswer redis_answer(const AtomicOp& op, const RedisReply& reply);

}  // namespace starling::sim
