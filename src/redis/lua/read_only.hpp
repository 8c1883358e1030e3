#pragma once

#include "redis/lua/stack.hpp"

/// Read-only tables are empty proxies. They give Redis's errors; it is the arena that isolates one run from the next.
namespace starling::redis::lua {

/// Makes the globals, the libraries and the metatable of strings read-only, and reading an unknown global an error.
void protect_globals(lua_State* state);
/// Replaces the first argument, if it is a proxy, with the table behind it.
void unwrap_proxy(lua_State* state);
/// Raises an error if the first argument is a proxy.
void check_writable(lua_State* state);
/// Sets a protected global to the value that it pops.
void set_protected_global(lua_State* state, const char* name);

}  // namespace starling::redis::lua
