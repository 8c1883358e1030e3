#pragma once

#include "redis/lua/stack.hpp"

/// Converts between encoded replies and Lua values, by Redis's rules.
namespace starling::redis::lua {

/// Removes the first reply from well-formed bytes, and pushes its value.
void push_reply(lua_State* state, BytesView& rest);
/// Pushes `{err = message}`, with the code ERR if the message is a single word. Returns 1.
int push_error_reply(lua_State* state, BytesView message);
/// Replaces the value on top of the stack with `{[name] = value}`.
void enclose(lua_State* state, const char* name);
/// Returns the reply for the value on top of the stack.
Bytes encode_reply(lua_State* state, resp::Version version);
/// Returns a status or error reply. Line breaks become spaces.
Bytes line_reply(char marker, BytesView text);

}  // namespace starling::redis::lua
