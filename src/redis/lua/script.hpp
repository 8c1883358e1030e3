#pragma once

#include <cstdint>
#include <functional>

#include "base/error.hpp"
#include "base/time.hpp"
#include "redis/encoding/resp.hpp"
#include "redis/encoding/words.hpp"

/// Runs Redis's Lua scripts in a sandbox. Nothing survives a run, and equal runs have equal results.
namespace starling::redis {

inline constexpr std::size_t script_bytes_max = std::size_t{256} * 1024;
inline constexpr std::int64_t compile_steps_max = 2'500'000;

struct Script {
  BytesView source;
  Operands keys;
  Operands arguments;
  resp::Version version{};  ///< of its reply
  std::uint64_t seed{};
  bool may_write{};
};

/// Runs a command of `redis.call`, and returns its encoded reply, which may be an error reply. A failure ends the
/// script, which cannot catch it.
using CommandRunner = std::function<Result<Bytes>(Words words, resp::Version version, bool may_write)>;

/// Returns the script's encoded reply, also for an error of its own. Fails if the runner does, or if the script exceeds
/// a limit; the caller then discards its writes. Both the script and the runner count `steps_left` down, and the script
/// fails once it is negative.
Result<Bytes> run_script(const Script& script, const CommandRunner& runner, std::int64_t& steps_left);
/// Fails as SCRIPT LOAD does if the source does not compile within the steps.
Result<> check_script(BytesView source, std::int64_t& steps_left);
/// Returns the SHA-1 in lower-case hex.
Bytes script_name(BytesView source);

/// Returns the calling thread's processor time, which may lag by a few milliseconds. Called every microsecond or so.
using ScriptClock = Duration (*)();
/// Makes processor time count as steps too. Lua does not report the work within an instruction, such as comparing long
/// strings or following hash collisions, so only a clock bounds it. A server sets one before it starts threads; the
/// simulator does not. The clock can fail a script, but never changes a reply.
void set_script_clock(ScriptClock clock);

}  // namespace starling::redis
