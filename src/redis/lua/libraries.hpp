#pragma once

#include "redis/lua/stack.hpp"

/// The libraries of scripts. Each function sets globals, and may leave values on the stack.
namespace starling::redis::lua {

/// Opens the basic functions and `coroutine`.
void open_base_library(lua_State* state);
/// Opens `string`, `table`, `math` and `bit`.
void open_standard_libraries(lua_State* state);
/// Replaces the pattern matching of `string`, whose backtracking and recursion Lua does not bound.
void open_patterns(lua_State* state);
void open_cjson(lua_State* state);
void open_cmsgpack(lua_State* state);
void open_struct(lua_State* state);
void open_redis_library(lua_State* state);

}  // namespace starling::redis::lua
