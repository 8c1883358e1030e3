#include "redis/lua/script.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include "base/ensure.hpp"
#include "base/random.hpp"
#include "redis/encoding/refusals.hpp"
#include "redis/lua/libraries.hpp"
#include "redis/lua/read_only.hpp"
#include "redis/lua/replies.hpp"
#include "redis/lua/script_budget.hpp"

namespace starling::redis::lua {

namespace {

ScriptClock script_clock = nullptr;

/// A thread's Lua state. Its libraries are opened once, and its memory is restored after every use.
class Sandbox {
 public:
  using Work = std::function<void(lua_State*)>;

  /// Calls `work` in protected mode. Fails if the run was aborted.
  Result<> use(std::int64_t& steps_left, Work work) {
    if (!state_ && !open()) return fail(ErrorCode::overloaded, "no memory for scripts; raise the node's memory limit");
    ensure(!std::exchange(busy_, true), "a script runs another script");
    Run run(arena_, steps_left, script_clock);
    lua_setallocf(state_, Run::allocate, &run);
    const auto start = [](lua_State* state) {
      Run::of(state).enter(state);
      (*static_cast<Work*>(lua_touserdata(state, 1)))(state);
      charge(state, 0);
      return 0;
    };
    const int status = lua_cpcall(state_, start, &work);
    arena_.restore();
    busy_ = false;
    if (run.failure()) return std::unexpected(*run.failure());
    if (status != 0) return fail(ErrorCode::unsupported, "the script exhausted Lua's stack and changed nothing");
    return {};
  }

 private:
  bool open() {
    if (!arena_.map()) return false;
    script_name({});  // OpenSSL's first use takes milliseconds, which no script should pay for
    std::int64_t steps_left = ScriptBudget::steps_max;
    Run run(arena_, steps_left, nullptr);
    state_ = lua_newstate(Run::allocate, &run);
    const auto open_libraries = [](lua_State* state) {
      for (const auto step : {open_base_library, open_standard_libraries, open_patterns, open_cjson, open_cmsgpack,
                              open_struct, open_redis_library, protect_globals}) {
        step(state);
        lua_settop(state, 0);
      }
      lua_gc(state, LUA_GCCOLLECT, 0);
      return 0;
    };
    ensure(state_ && lua_cpcall(state_, open_libraries, nullptr) == 0, "Lua's libraries cannot be opened");
    arena_.save();
    return true;
  }

  Arena arena_;
  lua_State* state_{};
  bool busy_{};
};

thread_local Sandbox sandbox;

/// What a script's first line declares.
enum class Shebang : std::uint8_t { absent, writes, no_writes };

/// Removes the text up to a separator, and the separator, and returns the text.
BytesView take_until(BytesView& rest, BytesView separators) {
  const BytesView taken = rest.substr(0, rest.find_first_of(separators));
  rest.remove_prefix(std::min(taken.size() + 1, rest.size()));
  return taken;
}

/// Removes a line like `#!lua flags=no-writes` from the source, except for its line break.
Result<Shebang> take_shebang(BytesView& source) {
  if (!source.starts_with("#!")) return Shebang::absent;
  if (!source.contains('\n')) return fail(ErrorCode::invalid, "Invalid script shebang");
  BytesView line = source.substr(0, source.find('\n'));
  source.remove_prefix(line.size());
  constexpr BytesView spaces = " \t\r";
  if (const BytesView engine = take_until(line, spaces); engine != "#!lua")
    return fail(ErrorCode::invalid, fmt::format("Unexpected engine in script shebang: {}", engine));
  Shebang shebang = Shebang::writes;
  while (!line.empty()) {
    BytesView option = take_until(line, spaces);
    if (!option.empty() && !option.starts_with("flags="))
      return fail(ErrorCode::invalid, fmt::format("Unknown lua shebang option: {}", option));
    for (take_until(option, "="); !option.empty();) {
      const BytesView flag = take_until(option, ",");
      if (flag == "no-writes")
        shebang = Shebang::no_writes;
      else if (flag != "allow-oom" && flag != "allow-stale" && flag != "no-cluster" && flag != "allow-cross-slot-keys")
        return fail(ErrorCode::invalid, fmt::format("Unexpected flag in script shebang: {}", flag));
    }
  }
  return shebang;
}

/// Gives the compiler the source in small pieces, so that it can be stopped: some expressions take quadratic time.
const char* read_source(lua_State* state, void* source, std::size_t* size) {
  constexpr std::size_t piece_bytes = 64, steps_per_byte = 2;
  BytesView& rest = *static_cast<BytesView*>(source);
  *size = std::min(rest.size(), piece_bytes);
  charge(state, *size * steps_per_byte);
  return std::exchange(rest, rest.substr(*size)).data();
}

/// Pushes the script as a function.
Result<Shebang> compile(lua_State* state, BytesView source) {
  if (source.size() > script_bytes_max)
    return fail(ErrorCode::unsupported,
                fmt::format("a script may have at most {} bytes; pass data in ARGV", script_bytes_max));
  auto shebang = take_shebang(source);
  if (!shebang) return shebang;
  // Lua would take this byte for the start of bytecode, which it cannot verify. After a space it is a syntax error.
  if (source.starts_with(LUA_SIGNATURE[0])) source = " " LUA_SIGNATURE;
  // On the stack, because the parser does not keep the name from being collected (CVE-2025-49844).
  lua_pushliteral(state, "@user_script");
  const int status = lua_load(state, read_source, &source, lua_tostring(state, -1));
  charge(state, 0);
  lua_remove(state, -2);
  if (status == 0) return shebang;
  return fail(ErrorCode::invalid, fmt::format("Error compiling script (new function): {}", to_bytes(state, -1)));
}

void set_operands(lua_State* state, const char* name, Operands operands) {
  lua_createtable(state, static_cast<int>(operands.size()), 0);
  for (int i = 0; const Bytes& operand : operands) {
    push_bytes(state, operand);
    lua_rawseti(state, -2, ++i);
  }
  set_protected_global(state, name);
}

/// Handles an uncaught error: returns its message with the script's name and line. Its upvalues are the script and
/// `tostring`.
int describe_error(lua_State* state) {
  charge(state, cost::error);
  Bytes message = "ERR unknown error";
  if (!lua_istable(state, 1)) {
    lua_pushvalue(state, lua_upvalueindex(2));
    lua_pushvalue(state, 1);
    lua_call(state, 1, 1);
    message = fmt::format("ERR {}", luaL_checkstring(state, -1));
  } else if (push_field(state, 1, "err", LUA_TSTRING)) {
    message = lua_tostring(state, -1);
  }
  const auto* script = static_cast<const Script*>(lua_touserdata(state, lua_upvalueindex(1)));
  lua_Debug frame{};
  for (int level = 1; frame.currentline <= 0 && level < LUAI_MAXCCALLS && lua_getstack(state, level, &frame); ++level)
    lua_getinfo(state, "l", &frame);
  return push_bytes(state, fmt::format("{} script: {}, on @user_script:{}.", message, script_name(script->source),
                                       frame.currentline));
}

/// Returns the script's reply.
Bytes evaluate(lua_State* state, Script script, const CommandRunner& runner) {
  lua_pushlightuserdata(state, &script);
  lua_getglobal(state, "tostring");
  lua_pushcclosure(state, describe_error, 2);
  const auto shebang = compile(state, script.source);
  if (!shebang && refusal::is_refusal(shebang.error())) Run::of(state).abort(shebang.error());
  if (!shebang) return line_reply('-', "ERR " + shebang.error().message);
  if (*shebang == Shebang::writes && !script.may_write)
    return "-ERR Can not execute a script with write flag using *_ro command.\r\n";
  set_operands(state, "KEYS", script.keys);
  set_operands(state, "ARGV", script.arguments);
  Run& run = Run::of(state);
  run.context = {.runner = &runner,
                 .may_write = script.may_write && *shebang != Shebang::no_writes,
                 .random = Random(script.seed).next()};
  const int status = lua_pcall(state, 0, 1, -2);
  run.charge(0);
  ensure(status >= 0, "a script's command threw an exception");
  if (status == 0) return encode_reply(state, script.version);
  return line_reply('-', status == LUA_ERRRUN ? to_bytes(state, -1) : "ERR error in error handling");
}

}  // namespace

}  // namespace starling::redis::lua

namespace starling::redis {

Result<Bytes> run_script(const Script& script, const CommandRunner& runner, std::int64_t& steps_left) {
  Bytes reply;
  const auto ran =
      lua::sandbox.use(steps_left, [&](lua_State* state) { reply = lua::evaluate(state, script, runner); });
  if (!ran) return std::unexpected(ran.error());
  return reply;
}

Result<> check_script(BytesView source, std::int64_t& steps_left) {
  return lua::sandbox.use(steps_left, [&](lua_State* state) {
    if (const auto compiled = lua::compile(state, source); !compiled) lua::Run::of(state).abort(compiled.error());
  });
}

Bytes script_name(BytesView source) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  ensure(SHA1(reinterpret_cast<const unsigned char*>(source.data()), source.size(), digest.data()),
         "OpenSSL has no SHA-1");
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

void set_script_clock(ScriptClock clock) { lua::script_clock = clock; }

}  // namespace starling::redis
