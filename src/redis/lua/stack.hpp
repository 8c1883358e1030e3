#pragma once

#include <initializer_list>

#include "redis/lua/run.hpp"

/// Additions to Lua's C API.
namespace starling::redis::lua {

/// Returns a string or a number's text, and an empty view for other values.
BytesView to_bytes(lua_State* state, int index);
BytesView check_bytes(lua_State* state, int argument);
/// Returns the argument as a number, and charges for parsing it if it is a string.
double check_number(lua_State* state, int argument);
/// Returns 1, the number of results.
int push_bytes(lua_State* state, BytesView bytes);
/// Pushes a field of the table at an absolute index if it has the type, and returns whether it did.
bool push_field(lua_State* state, int table, const char* name, int type);
/// Truncates as x86-64 does: NaN and numbers out of range become the smallest integer.
std::int64_t to_int64(double number);
/// Formats a number as `%.*g` does, with at most 17 digits.
Bytes format_number(double number, int digits = 17);
/// Returns the number of entries of the table at an absolute index.
std::size_t count_entries(lua_State* state, int table);
/// Returns the largest key of the table at an absolute index, if all are positive integers.
std::optional<std::size_t> array_length(lua_State* state, int table);
/// Raises a Lua error that begins with the caller's position.
[[noreturn]] void raise_error(lua_State* state, BytesView message);

/// Adds functions to the table on top of the stack.
void set_functions(lua_State* state, std::initializer_list<luaL_Reg> functions);
/// Replaces functions of the table on top of the stack, which have no upvalues, with a wrapper.
void wrap_functions(lua_State* state, std::initializer_list<const char*> names, lua_CFunction wrapper);
/// Runs the wrapped function in its wrapper's frame, so that errors name the same function and line.
int call_wrapped(lua_State* state);
/// Does the same for a function that reads its string arguments whole.
int call_scanning(lua_State* state);

}  // namespace starling::redis::lua
