#include <utility>

#include "redis/lua/libraries.hpp"
#include "redis/lua/replies.hpp"

namespace starling::redis::lua {

namespace {

/// Raises an error reply unless the condition holds.
void require(lua_State* state, bool condition, BytesView message) {
  if (condition) return;
  push_error_reply(state, message);
  lua_error(state);
}

/// Runs the command in the arguments, and returns its encoded reply.
Bytes run_arguments(lua_State* state) {
  Run& run = Run::of(state);
  const int count = lua_gettop(state);
  if (count == 0) return "-ERR Please specify at least one argument for this redis lib call\r\n";
  Words words;
  words.reserve(count);
  std::size_t bytes = 0;
  for (int i = 1; i <= count; ++i) {
    if (!lua_isstring(state, i)) return "-ERR Lua redis lib command arguments must be strings or integers\r\n";
    const bool number = lua_type(state, i) == LUA_TNUMBER;
    words.push_back(number ? format_number(lua_tonumber(state, i)) : Bytes(to_bytes(state, i)));
    run.check_size(bytes += words.back().size());
    run.charge((number ? cost::number : cost::value) + words.back().size() / cost::copied_bytes_per_step);
  }
  auto reply = (*run.context.runner)(std::move(words), run.context.version, run.context.may_write);
  if (!reply) run.abort(std::move(reply.error()));
  return std::move(*reply);
}

template <bool Raises>
int redis_call(lua_State* state) {
  const Bytes reply = run_arguments(state);
  lua_settop(state, 0);
  BytesView rest = reply;
  push_reply(state, rest);
  return Raises && reply.starts_with('-') ? lua_error(state) : 1;
}

template <bool IsError>
int redis_line_reply(lua_State* state) {
  if (lua_gettop(state) != 1 || lua_type(state, 1) != LUA_TSTRING)
    return push_error_reply(state, "ERR wrong number or type of arguments");
  const char* text = lua_tostring(state, 1);
  if (IsError) return push_error_reply(state, *text == '-' ? text + 1 : text);
  enclose(state, "ok");
  return 1;
}

int redis_sha1hex(lua_State* state) {
  require(state, lua_gettop(state) == 1, "ERR wrong number of arguments");
  constexpr std::size_t setup_steps = 100;
  const BytesView text = to_bytes(state, 1);
  charge(state, setup_steps + text.size() / cost::scanned_bytes_per_step);
  return push_bytes(state, script_name(text));
}

/// Only checks its arguments: a script does no I/O, and may be evaluated several times.
int redis_log(lua_State* state) {
  require(state, lua_gettop(state) >= 2, "ERR redis.log() requires two arguments or more.");
  require(state, lua_isnumber(state, 1), "ERR First argument must be a number (log level).");
  const std::int64_t level = to_int64(check_number(state, 1));
  require(state, level >= 0 && level <= 3, "ERR Invalid debug level.");
  return 0;
}

int redis_setresp(lua_State* state) {
  require(state, lua_gettop(state) == 1, "ERR redis.setresp() requires one argument.");
  const std::int64_t version = to_int64(lua_tonumber(state, 1));
  require(state, version == 2 || version == 3, "ERR RESP version must be 2 or 3.");
  Run::of(state).context.version = static_cast<resp::Version>(version);
  return 0;
}

/// Only checks its argument: every write is replicated.
int redis_set_repl(lua_State* state) {
  require(state, lua_gettop(state) == 1, "ERR redis.set_repl() requires two arguments.");  // as Redis 7.0 says
  const std::int64_t flags = to_int64(lua_tonumber(state, 1));
  require(state, flags >= 0 && flags <= 3,
          "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  return 0;
}

int redis_replicate_commands(lua_State* state) {
  lua_pushboolean(state, true);
  return 1;
}

}  // namespace

void open_redis_library(lua_State* state) {
  lua_newtable(state);
  set_functions(state, {{"call", redis_call<true>},
                        {"pcall", redis_call<false>},
                        {"error_reply", redis_line_reply<true>},
                        {"status_reply", redis_line_reply<false>},
                        {"sha1hex", redis_sha1hex},
                        {"log", redis_log},
                        {"setresp", redis_setresp},
                        {"set_repl", redis_set_repl},
                        {"replicate_commands", redis_replicate_commands}});
  constexpr std::pair<const char*, int> constants[] = {
      {"LOG_DEBUG", 0}, {"LOG_VERBOSE", 1}, {"LOG_NOTICE", 2},   {"LOG_WARNING", 3}, {"REPL_NONE", 0},
      {"REPL_AOF", 1},  {"REPL_SLAVE", 2},  {"REPL_REPLICA", 2}, {"REPL_ALL", 3},    {"REDIS_VERSION_NUM", 0x07'00'00}};
  for (const auto& [name, number] : constants) {
    lua_pushinteger(state, number);
    lua_setfield(state, -2, name);
  }
  lua_pushliteral(state, "7.0.0");
  lua_setfield(state, -2, "REDIS_VERSION");
  lua_setglobal(state, "redis");
}

}  // namespace starling::redis::lua
