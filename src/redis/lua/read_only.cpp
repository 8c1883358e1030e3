#include "redis/lua/read_only.hpp"

#include <fmt/format.h>

#include "redis/lua/run.hpp"

namespace starling::redis::lua {

namespace {

constexpr const char* read_only_message = "Attempt to modify a readonly table";

int refuse_assignment(lua_State* state) { raise_error(state, read_only_message); }

int refuse_unknown_global(lua_State* state) {
  const char* const terminated = luaL_checkstring(state, 2);
  const std::string_view name = terminated;
  // Redis has these, so a script that it would have finished must not be left half done.
  if (name == "load" || name == "loadstring")
    Run::of(state).abort(
        {ErrorCode::unsupported, fmt::format("Script attempted to access nonexistent global variable '{}', and changed "
                                             "nothing: Starling's scripts cannot load code",
                                             name)});
  return luaL_error(state, "Script attempted to access nonexistent global variable '%s'", terminated);
}

/// Pushes the table behind a proxy, or nil. The registry maps one to the other.
void push_target(lua_State* state, int proxy) {
  lua_pushvalue(state, proxy);
  lua_rawget(state, LUA_REGISTRYINDEX);
}

/// Replaces the table on top of the stack with a proxy.
void make_proxy(lua_State* state) {
  const int target = lua_gettop(state);
  lua_newtable(state);
  lua_createtable(state, 0, 3);
  set_functions(state, {{"__newindex", refuse_assignment}});
  lua_pushvalue(state, target);
  lua_setfield(state, -2, "__index");
  if (lua_getmetatable(state, target))
    make_proxy(state);
  else
    lua_pushboolean(state, false);
  lua_setfield(state, -2, "__metatable");
  lua_setmetatable(state, -2);
  lua_pushvalue(state, -1);
  lua_pushvalue(state, target);
  lua_rawset(state, LUA_REGISTRYINDEX);
  lua_replace(state, target);
}

}  // namespace

void protect_globals(lua_State* state) {
  for (const char* library : {"bit", "cjson", "cmsgpack", "coroutine", "math", "redis", "string", "struct", "table"}) {
    lua_getglobal(state, library);
    make_proxy(state);
    lua_setglobal(state, library);
  }
  lua_getglobal(state, "redis");
  lua_setglobal(state, "server");

  lua_pushliteral(state, "");
  lua_getmetatable(state, -1);
  lua_newtable(state);
  lua_getglobal(state, "string");
  lua_setfield(state, -2, "__index");
  make_proxy(state);
  lua_setfield(state, -2, "__metatable");
  lua_pop(state, 2);

  lua_newtable(state);
  set_functions(state, {{"__index", refuse_unknown_global}});
  lua_setmetatable(state, LUA_GLOBALSINDEX);
  lua_pushvalue(state, LUA_GLOBALSINDEX);
  make_proxy(state);
  lua_pushvalue(state, -1);
  lua_setglobal(state, "_G");
  lua_replace(state, LUA_GLOBALSINDEX);
}

void unwrap_proxy(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  push_target(state, 1);
  if (lua_isnil(state, -1))
    lua_pop(state, 1);
  else
    lua_replace(state, 1);
}

void check_writable(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  push_target(state, 1);
  if (!lua_isnil(state, -1)) {
    lua_pushstring(state, read_only_message);
    lua_error(state);
  }
  lua_pop(state, 1);
}

void set_protected_global(lua_State* state, const char* name) {
  push_target(state, LUA_GLOBALSINDEX);
  lua_insert(state, -2);
  lua_setfield(state, -2, name);
  lua_pop(state, 1);
}

}  // namespace starling::redis::lua
