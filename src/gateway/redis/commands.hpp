#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "gateway/redis/connection.hpp"
#include "gateway/redis/key_commands.hpp"

namespace starling::gateway::redis {

/// One row of the command table.
struct Command {
  enum class Kind : std::uint8_t {
    read,
    write,
    local,
    login,
    select,
    list,
    flush,
    multi,
    exec,
    discard,
    watch,
    unwatch,
    quit
  };
  /// How the replies for a command's keys become one.
  enum class Combine : std::uint8_t { single, array, count, ok };

  std::string_view name;
  int arity{};  ///< the number of words; negative for a minimum
  Kind kind{};
  Prepare* prepare{};  ///< set if the command names keys
  int key_step{};      ///< the words per key, if it takes several
  Combine combine{};
  Answer* answer{};  ///< set if it needs no stored data
};

struct Invocation {
  const Command* command{};
  Words words;
};

std::span<const Command> commands();
/// Ignores case. Returns null for an unknown name.
const Command* find_command(BytesView name);
/// Fails if the command is unknown, or has a wrong number of words.
Result<> check_usage(const Invocation& invocation);
/// Returns the reply of a command with an `answer`.
Bytes answer_locally(Connection& connection, const Invocation& invocation);

}  // namespace starling::gateway::redis
