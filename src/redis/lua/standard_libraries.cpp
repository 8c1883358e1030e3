#include <algorithm>
#include <cmath>

#include "redis/lua/libraries.hpp"
#include "redis/lua/read_only.hpp"

extern "C" {
#include <lua-bitop.h>
}

namespace starling::redis::lua {

namespace {

int string_rep(lua_State* state) {
  const BytesView part = check_bytes(state, 1);
  const auto times = std::clamp<std::int64_t>(to_int64(check_number(state, 2)), 0, INT32_MAX);
  const std::size_t size = part.size() * times;
  Run::of(state).check_size(size);
  Buffer repeated(state);
  repeated.append(part.substr(0, size));
  while (repeated.view().size() < size) repeated.append(repeated.view().substr(0, size - repeated.view().size()));
  return push_bytes(state, repeated.view());
}

int string_sub(lua_State* state) {
  call_wrapped(state);
  charge(state, lua_objlen(state, -1) / cost::copied_bytes_per_step);  // an existing string is compared, not allocated
  return 1;
}

int string_format(lua_State* state) {
  charge(state, cost::number * lua_gettop(state));
  return call_scanning(state);
}

int table_concat(lua_State* state) {
  const BytesView separator = lua_isnoneornil(state, 2) ? "" : check_bytes(state, 2);
  luaL_checktype(state, 1, LUA_TTABLE);
  const int last = luaL_optint(state, 4, lua_objlen(state, 1));
  Buffer joined(state);
  for (int i = luaL_optint(state, 3, 1); i <= last; ++i) {
    lua_rawgeti(state, 1, i);
    if (!lua_isstring(state, -1))
      luaL_error(state, "invalid value (%s) at index %d in table for 'concat'", luaL_typename(state, -1), i);
    charge(state, cost::value);
    joined.append(to_bytes(state, -1));
    lua_pop(state, 1);
    if (i == last) break;
    joined.append(separator);
  }
  return push_bytes(state, joined.view());
}

/// Wraps insert and remove, which shift the items behind a position if they get this many arguments.
template <int Arguments>
int table_shift(lua_State* state) {
  check_writable(state);
  if (lua_gettop(state) >= Arguments && !lua_isnil(state, 2)) {
    const std::int64_t position = luaL_checkint(state, 2), last = static_cast<std::int64_t>(lua_objlen(state, 1));
    // Below 1, each move is an insertion into the hash part.
    if (position < last) charge(state, (last - position) * (position < 0 ? cost::value : 1));
  }
  return call_wrapped(state);
}

int less_than(lua_State* state) {
  charge(state, cost::value);
  if (lua_type(state, 1) == LUA_TSTRING && lua_type(state, 2) == LUA_TSTRING) {
    const BytesView left = to_bytes(state, 1), right = to_bytes(state, 2);
    charge(state, std::min(left.size(), right.size()) / cost::copied_bytes_per_step);
    lua_pushboolean(state, left < right);
  } else {
    lua_pushboolean(state, lua_lessthan(state, 1, 2));
  }
  return 1;
}

int charged_callback(lua_State* state) {
  charge(state, 2 * cost::value);
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_insert(state, 1);
  lua_call(state, 2, 1);
  return 1;
}

/// Wraps a function that calls its second argument in a loop. The hook would miss a callback that is written in C.
int table_loop(lua_State* state) {
  if (lua_iscfunction(state, 2)) {
    lua_settop(state, 2);
    lua_pushcclosure(state, charged_callback, 1);
  }
  return call_wrapped(state);
}

int table_sort(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  if (!lua_isnoneornil(state, 2)) return table_loop(state);
  lua_settop(state, 1);
  lua_pushcfunction(state, less_than);
  return call_wrapped(state);
}

int table_maxn(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  charge(state, count_entries(state, 1));
  return call_wrapped(state);
}

/// Uses POSIX's lrand48, so that math.randomseed gives the same numbers as in Redis.
int math_random(lua_State* state) {
  charge(state, cost::value);
  std::uint64_t& random = Run::of(state).context.random;
  random = (random * 0x5deece66d + 0xb) & 0xffff'ffff'ffff;
  double number = static_cast<double>((random >> 17) % INT32_MAX) / INT32_MAX;
  if (const int arguments = lua_gettop(state); arguments > 0) {
    if (arguments > 2) raise_error(state, "wrong number of arguments");
    const double low = arguments == 2 ? luaL_checkint(state, 1) : 1, high = luaL_checkint(state, arguments);
    luaL_argcheck(state, low <= high, arguments, "interval is empty");
    number = low + std::floor(number * (high - low + 1));
  }
  lua_pushnumber(state, number);
  return 1;
}

int math_randomseed(lua_State* state) {
  Run::of(state).context.random = static_cast<std::uint64_t>(luaL_checkinteger(state, 1)) << 16 | 0x330e;
  return 0;
}

/// Clamps the number of digits, because BitOp overruns its buffer for -2^31 (CVE-2024-31449).
int bit_tohex(lua_State* state) {
  if (!lua_isnone(state, 2)) {
    lua_pushinteger(state, std::clamp(luaL_checkint(state, 2), -8, 8));
    lua_replace(state, 2);
  }
  return call_scanning(state);
}

void push_library(lua_State* state, lua_CFunction open) {
  lua_pushcfunction(state, open);
  lua_call(state, 0, 1);
}

}  // namespace

void open_standard_libraries(lua_State* state) {
  push_library(state, luaopen_string);
  lua_pushnil(state);
  lua_setfield(state, -2, "dump");
  set_functions(state, {{"rep", string_rep}});
  wrap_functions(state, {"byte"}, call_wrapped);
  wrap_functions(state, {"char", "lower", "reverse", "upper"}, call_scanning);
  wrap_functions(state, {"format"}, string_format);
  wrap_functions(state, {"sub"}, string_sub);

  push_library(state, luaopen_table);
  set_functions(state, {{"concat", table_concat}});
  wrap_functions(state, {"foreach", "foreachi"}, table_loop);
  wrap_functions(state, {"insert"}, table_shift<3>);
  wrap_functions(state, {"remove"}, table_shift<2>);
  wrap_functions(state, {"maxn"}, table_maxn);
  wrap_functions(state, {"sort"}, table_sort);

  push_library(state, luaopen_math);
  set_functions(state, {{"random", math_random}, {"randomseed", math_randomseed}});
  wrap_functions(state, {"max", "min"}, call_scanning);

  push_library(state, luaopen_bit);
  wrap_functions(state, {"band", "bor", "bxor"}, call_scanning);
  wrap_functions(state, {"tohex"}, bit_tohex);
}

}  // namespace starling::redis::lua
