#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "gateway/redis/job.hpp"
#include "redis/commands.hpp"

namespace starling::gateway::redis {

/// One row of the command table.
struct Command {
  enum class Kind : std::uint8_t {
    key,
    eval,
    evalsha,
    job,
    local,
    login,
    select,
    multi,
    exec,
    discard,
    watch,
    unwatch,
    quit
  };

  std::string_view name;
  int arity{};  ///< the number of words; negative for a minimum
  Kind kind{};
  Permission needs = Permission::login;  ///< `read` and `write` are for the selected database
  const KeyCommand* key{};               ///< set if it runs as that command at its keys' proposers
  StartJob* start{};                     ///< set if it takes several steps
  Answer* answer{};                      ///< set if it can do without stored data
};

struct Invocation {
  const Command* command{};
  Words words;
  Bytes reply{};  ///< set if it is known without running the command
};

std::span<const Command> commands();
/// Ignores case. Returns null for an unknown name.
const Command* find_command(BytesView name);
/// Fails if the command is unknown, or has a wrong number of words.
Result<> check_usage(const Invocation& invocation);
/// Returns the reply of a command with an `answer`.
Bytes answer_locally(Connection& connection, const Invocation& invocation);

}  // namespace starling::gateway::redis
