#include "redis/lua/replies.hpp"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/ensure.hpp"

namespace starling::redis::lua {

namespace {

Bytes without_line_breaks(BytesView text) {
  Bytes line(text);
  std::ranges::replace_if(
      line, [](char byte) { return byte == '\r' || byte == '\n'; }, ' ');
  return line;
}

BytesView trim_line_breaks(BytesView text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of("\r\n")));
  return text.substr(0, text.find_last_not_of("\r\n") + 1);
}

/// Removes this many bytes and a line end, and returns the bytes.
BytesView take_line(BytesView& rest, std::size_t size) {
  ensure(size < rest.size() && rest.substr(size).starts_with("\r\n"), "a command's reply is malformed");
  const BytesView line = rest.substr(0, size);
  rest.remove_prefix(size + 2);
  return line;
}

/// Pushes a reply whose first line holds a number.
void push_counted(lua_State* state, char marker, std::int64_t number, BytesView& rest) {
  if (marker == ':') return lua_pushnumber(state, static_cast<double>(number));
  if (number < 0) return lua_pushboolean(state, false);
  if (marker == '$') {
    push_bytes(state, take_line(rest, number));
  } else if (marker == '=') {
    const BytesView text = take_line(rest, number);
    push_bytes(state, text.substr(4));
    enclose(state, "string");
    push_bytes(state, text.substr(0, 3));
    lua_setfield(state, -2, "format");
    enclose(state, "verbatim_string");
  } else {
    ensure(marker == '*' || marker == '%' || marker == '~', "a command's reply has an unknown type");
    lua_newtable(state);
    for (std::int64_t i = 1; i <= number; ++i) {
      marker == '*' ? lua_pushinteger(state, i) : push_reply(state, rest);
      marker == '~' ? lua_pushboolean(state, true) : push_reply(state, rest);
      lua_rawset(state, -3);
    }
    if (marker != '*') enclose(state, marker == '%' ? "map" : "set");
  }
}

class ReplyEncoder {
 public:
  ReplyEncoder(lua_State* state, resp::Version version, Buffer& out) : state_(state), version_(version), out_(out) {}

  /// Encodes the value at an absolute index.
  void value(int index, int depth) {
    charge(state_, 2 * cost::value);
    Run::of(state_).check_depth(depth);
    luaL_checkstack(state_, 8, "in the reply");
    const int top = lua_gettop(state_);
    switch (lua_type(state_, index)) {
      case LUA_TSTRING: return out_.append(resp::bulk(to_bytes(state_, index)));
      case LUA_TNUMBER: return out_.append(resp::integer(to_int64(lua_tonumber(state_, index))));
      case LUA_TBOOLEAN: return out_.append(boolean(lua_toboolean(state_, index)));
      case LUA_TTABLE: break;
      default: return out_.append(resp::null(version_));
    }
    if (const auto reply = tagged_scalar(index))
      out_.append(*reply);
    else if (const bool map = push_field(state_, index, "map", LUA_TTABLE);
             map || push_field(state_, index, "set", LUA_TTABLE))
      entries(lua_gettop(state_), map, depth + 1);
    else
      array(index, depth + 1);
    lua_settop(state_, top);
  }

 private:
  bool resp3() const { return version_ == resp::Version::resp3; }

  Bytes boolean(bool truth) const {
    if (Run::of(state_).context.version == resp::Version::resp2) return truth ? resp::integer(1) : resp::null(version_);
    return resp3() ? line_reply('#', truth ? "t" : "f") : resp::integer(truth);
  }

  /// Returns the reply for a table like `{ok = "OK"}`.
  std::optional<Bytes> tagged_scalar(int table) {
    const auto number = [&](char marker, BytesView text) {
      return resp3() ? line_reply(marker, text) : resp::bulk(text);
    };
    if (push_field(state_, table, "err", LUA_TSTRING)) return line_reply('-', lua_tostring(state_, -1));
    if (push_field(state_, table, "ok", LUA_TSTRING)) return line_reply('+', lua_tostring(state_, -1));
    if (push_field(state_, table, "double", LUA_TNUMBER)) return number(',', format_number(lua_tonumber(state_, -1)));
    if (push_field(state_, table, "big_number", LUA_TSTRING))
      return number('(', without_line_breaks(to_bytes(state_, -1)));
    const int inner = lua_gettop(state_) + 1;
    if (!push_field(state_, table, "verbatim_string", LUA_TTABLE) ||
        !push_field(state_, inner, "format", LUA_TSTRING) || !push_field(state_, inner, "string", LUA_TSTRING))
      return std::nullopt;
    const BytesView text = to_bytes(state_, -1);
    Bytes format(to_bytes(state_, -2).substr(0, 3));
    format.resize(3, ' ');
    return resp3() ? fmt::format("={}\r\n{}:{}\r\n", text.size() + 4, format, text) : resp::bulk(text);
  }

  /// Encodes the table on top of the stack as a map or a set.
  void entries(int table, bool map, int depth) {
    const std::size_t count = count_entries(state_, table);
    out_.append(map ? resp::map(version_, count) : resp::set(version_, count));
    for (lua_pushnil(state_); lua_next(state_, table); lua_pop(state_, 1)) {
      value(table + 1, depth);
      if (map) value(table + 2, depth);
    }
  }

  /// Encodes the items before the first nil.
  void array(int table, int depth) {
    int count = 0;
    for (; lua_rawgeti(state_, table, count + 1), !lua_isnil(state_, -1); lua_pop(state_, 1), ++count)
      charge(state_, 1);
    out_.append(resp::array(count));
    for (int i = 1; i <= count; ++i) {
      lua_pop(state_, 1);
      lua_rawgeti(state_, table, i);
      value(lua_gettop(state_), depth);
    }
  }

  lua_State* state_;
  resp::Version version_;
  Buffer& out_;
};

}  // namespace

void push_reply(lua_State* state, BytesView& rest) {
  charge(state, cost::value);
  luaL_checkstack(state, 4, "in a command's reply");
  const BytesView line = take_line(rest, rest.find("\r\n")), text = line.substr(1);
  switch (line[0]) {
    case '_': return lua_pushnil(state);
    case '#': return lua_pushboolean(state, text == "t");
    case '-': push_error_reply(state, text); return;
    case '+': push_bytes(state, text); return enclose(state, "ok");
    case '(': push_bytes(state, text); return enclose(state, "big_number");
    case ',': lua_pushnumber(state, std::strtod(Bytes(text).c_str(), nullptr)); return enclose(state, "double");
    default: return push_counted(state, line[0], to_integer(text).value(), rest);
  }
}

int push_error_reply(lua_State* state, BytesView message) {
  const std::size_t space = message.find(' ');
  Buffer text(state);
  text.append(space == BytesView::npos ? "ERR " : message.substr(0, space + 1));
  text.append(trim_line_breaks(message.substr(space + 1)));
  push_bytes(state, text.view());
  enclose(state, "err");
  return 1;
}

void enclose(lua_State* state, const char* name) {
  lua_createtable(state, 0, 1);
  lua_insert(state, -2);
  lua_setfield(state, -2, name);
}

Bytes encode_reply(lua_State* state, resp::Version version) {
  lua_gc(state, LUA_GCSTOP, 0);  // a weak table must not lose entries after they were counted
  Buffer out(state);
  ReplyEncoder(state, version, out).value(lua_gettop(state), 0);
  return out.take();
}

Bytes line_reply(char marker, BytesView text) {
  const Bytes line = marker + Bytes(text);
  return without_line_breaks(marker == '-' ? trim_line_breaks(line) : BytesView(line)) + "\r\n";
}

}  // namespace starling::redis::lua
