#include "redis/lua/stack.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/ensure.hpp"

namespace starling::redis::lua {

BytesView to_bytes(lua_State* state, int index) {
  if (lua_type(state, index) == LUA_TNUMBER) charge(state, cost::number);
  std::size_t size = 0;
  const char* data = lua_tolstring(state, index, &size);
  return {data ? data : "", size};
}

BytesView check_bytes(lua_State* state, int argument) {
  if (!lua_isstring(state, argument)) luaL_typerror(state, argument, "string");
  return to_bytes(state, argument);
}

double check_number(lua_State* state, int argument) {
  if (lua_type(state, argument) == LUA_TSTRING) charge(state, lua_objlen(state, argument));
  return luaL_checknumber(state, argument);
}

int push_bytes(lua_State* state, BytesView bytes) {
  charge(state, cost::value + bytes.size() / cost::copied_bytes_per_step);
  lua_pushlstring(state, bytes.empty() ? "" : bytes.data(), bytes.size());
  return 1;
}

bool push_field(lua_State* state, int table, const char* name, int type) {
  push_bytes(state, name);
  lua_rawget(state, table);
  if (lua_type(state, -1) == type) return true;
  lua_pop(state, 1);
  return false;
}

std::int64_t to_int64(double number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN;
}

Bytes format_number(double number, int digits) {
  char text[32];
  return {text, std::to_chars(text, std::end(text), number, std::chars_format::general, digits).ptr};
}

std::size_t count_entries(lua_State* state, int table) {
  std::size_t entries = 0;
  for (lua_pushnil(state); lua_next(state, table); lua_pop(state, 1), ++entries) charge(state, cost::value);
  return entries;
}

std::optional<std::size_t> array_length(lua_State* state, int table) {
  std::int64_t length = 0;
  for (lua_pushnil(state); lua_next(state, table); lua_pop(state, 1)) {
    charge(state, cost::value);
    const double key = lua_type(state, -2) == LUA_TNUMBER ? lua_tonumber(state, -2) : 0;
    if (key < 1 || key > INT32_MAX || key != static_cast<double>(to_int64(key))) {
      lua_pop(state, 2);
      return std::nullopt;
    }
    length = std::max(length, to_int64(key));
  }
  return length;
}

void raise_error(lua_State* state, BytesView message) {
  luaL_where(state, 1);
  push_bytes(state, message);
  lua_concat(state, 2);
  lua_error(state);
  std::unreachable();
}

void set_functions(lua_State* state, std::initializer_list<luaL_Reg> functions) {
  for (const auto& [name, function] : functions) {
    lua_pushcfunction(state, function);
    lua_setfield(state, -2, name);
  }
}

void wrap_functions(lua_State* state, std::initializer_list<const char*> names, lua_CFunction wrapper) {
  for (const char* name : names) {
    lua_getfield(state, -1, name);
    ensure(lua_iscfunction(state, -1) && !lua_getupvalue(state, -1, 1), "a Lua function cannot be wrapped");
    lua_pushcclosure(state, wrapper, 1);
    lua_setfield(state, -2, name);
  }
}

int call_wrapped(lua_State* state) {
  const int arguments = lua_gettop(state);
  const int results = lua_tocfunction(state, lua_upvalueindex(1))(state);
  charge(state, cost::value + arguments + results);
  return results;
}

int call_scanning(lua_State* state) {
  std::size_t bytes = 0;
  for (int i = lua_gettop(state); i > 0; --i)
    if (lua_type(state, i) == LUA_TSTRING) bytes += lua_objlen(state, i);
  charge(state, bytes / cost::scanned_bytes_per_step);
  return call_wrapped(state);
}

}  // namespace starling::redis::lua
