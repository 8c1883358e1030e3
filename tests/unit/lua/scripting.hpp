#pragma once

#include <ostream>

#include "redis/lua/script.hpp"
#include "redis/lua/script_budget.hpp"

namespace starling::redis {

inline Result<> check_script(BytesView source) {
  std::int64_t steps_left = compile_steps_max;
  return check_script(source, steps_left);
}

/// Runs scripts whose commands all get one reply.
struct Scripting {
  /// Returns the reply, or "failed: " and the reason.
  Bytes operator()(BytesView source) {
    const Words keys{"key"}, arguments{"one", "2"};
    const auto runner = [&](Words words, resp::Version, bool writable) {
      commands.push_back(std::move(words));
      command_may_write = writable;
      steps_left -= command_steps;
      return command_reply;
    };
    steps_left = allowance;
    const auto reply = run_script({source, keys, arguments, version, seed, may_write}, runner, steps_left);
    return reply ? *reply : "failed: " + reply.error().message;
  }

  std::int64_t allowance = ScriptBudget::steps_max;
  resp::Version version = resp::Version::resp2;
  std::uint64_t seed = 1;
  bool may_write = true;
  Result<Bytes> command_reply = resp::ok;
  std::int64_t command_steps{};

  std::int64_t steps_left{};
  std::vector<Words> commands{};
  bool command_may_write{};
};

}  // namespace starling::redis
