#include <fmt/format.h>

#include "redis/lua/libraries.hpp"
#include "redis/lua/read_only.hpp"

namespace starling::redis::lua {

namespace {

/// Returns the first result. A negative index would not do: from -10,000 on they are pseudo-indices.
bool succeeded(lua_State* state, int results) { return lua_toboolean(state, lua_gettop(state) - results + 1); }

/// Wraps xpcall, and passes on an abort that it has caught.
int call_protected(lua_State* state) {
  const int results = call_wrapped(state);
  if (!succeeded(state, results)) charge(state, cost::error);
  return results;
}

/// Wraps pcall, which in Redis returns the message of an error reply instead of its table.
int base_pcall(lua_State* state) {
  const int results = call_protected(state);
  if (!lua_toboolean(state, 1) && lua_istable(state, 2) && push_field(state, 2, "err", LUA_TSTRING))
    lua_replace(state, 2);
  return results;
}

int coroutine_resume(lua_State* state) {
  lua_State* coroutine = lua_tothread(state, 1);
  luaL_argcheck(state, coroutine, 1, "coroutine expected");
  // Also when Lua raises an error: the run must not keep a coroutine that may be collected.
  try {
    Run::of(state).enter(coroutine);
    const int results = call_protected(state);
    Run::of(state).enter(state);
    return results;
  } catch (...) {
    Run::of(state).enter(state);
    throw;
  }
}

/// Resumes the coroutine in upvalue 2 with Lua's `resume` in upvalue 1.
int resume_wrapped(lua_State* state) {
  lua_pushvalue(state, lua_upvalueindex(2));
  lua_insert(state, 1);
  const int results = coroutine_resume(state);
  if (succeeded(state, results)) return results - 1;
  if (lua_isstring(state, -1)) raise_error(state, to_bytes(state, -1));
  return lua_error(state);
}

/// Has Lua's `create` and `resume` as upvalues.
int coroutine_wrap(lua_State* state) {
  call_wrapped(state);
  lua_pushvalue(state, lua_upvalueindex(2));
  lua_insert(state, -2);
  lua_pushcclosure(state, resume_wrapped, 2);
  return 1;
}

/// Names an object by its offset in the arena instead of its address.
int base_tostring(lua_State* state) {
  if (lua_type(state, 1) == LUA_TNUMBER) charge(state, cost::number);
  const auto address = reinterpret_cast<std::uintptr_t>(lua_topointer(state, 1));
  if (address == 0) return call_wrapped(state);
  if (luaL_callmeta(state, 1, "__tostring")) return 1;
  return push_bytes(state, fmt::format("{}: 0x{:08x}", luaL_typename(state, 1), address % Arena::capacity));
}

int base_unpack(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  const std::int64_t first = luaL_optint(state, 2, 1);
  const std::int64_t last = luaL_optint(state, 3, lua_objlen(state, 1));
  // Lua 5.1.5 computes this difference in an int, which overflows.
  if (last - first >= LUAI_MAXCSTACK) raise_error(state, "too many results to unpack");
  return call_wrapped(state);
}

int base_collectgarbage(lua_State* state) {
  const BytesView option = luaL_optstring(state, 1, "collect");
  // These could make every allocation run a full collection.
  if (option == "setpause" || option == "setstepmul") raise_error(state, "scripts cannot tune the garbage collector");
  constexpr std::size_t steps_per_kib = 32;
  if (option != "count") charge(state, steps_per_kib * lua_gc(state, LUA_GCCOUNT, 0));
  return call_wrapped(state);
}

}  // namespace

void open_base_library(lua_State* state) {
  lua_pushcfunction(state, luaopen_base);
  lua_call(state, 0, 0);
  for (const char* name : {"dofile", "load", "loadfile", "loadstring", "newproxy", "print"}) {
    lua_pushnil(state);
    lua_setglobal(state, name);
  }
  lua_pushvalue(state, LUA_GLOBALSINDEX);
  wrap_functions(state, {"assert", "select"}, call_wrapped);
  wrap_functions(state, {"error", "tonumber"}, call_scanning);
  wrap_functions(state, {"pcall"}, base_pcall);
  wrap_functions(state, {"xpcall"}, call_protected);
  wrap_functions(state, {"tostring"}, base_tostring);
  wrap_functions(state, {"unpack"}, base_unpack);
  wrap_functions(state, {"collectgarbage"}, base_collectgarbage);
  wrap_functions(state, {"next", "rawget"}, [](lua_State* caller) {
    unwrap_proxy(caller);
    return call_wrapped(caller);
  });
  wrap_functions(state, {"rawset", "setmetatable"}, [](lua_State* caller) {
    check_writable(caller);
    return call_wrapped(caller);
  });
  lua_getglobal(state, "pairs");
  lua_getglobal(state, "next");
  lua_setupvalue(state, -2, 1);

  lua_getglobal(state, "coroutine");
  lua_getfield(state, -1, "create");
  lua_getfield(state, -2, "resume");
  lua_pushcclosure(state, coroutine_wrap, 2);
  lua_setfield(state, -2, "wrap");
  wrap_functions(state, {"resume"}, coroutine_resume);
}

}  // namespace starling::redis::lua
