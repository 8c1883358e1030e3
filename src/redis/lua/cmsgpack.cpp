#include <bit>

#include "format/msgpack_head.hpp"
#include "format/msgpack_packer.hpp"
#include "redis/lua/libraries.hpp"

namespace starling::redis::lua {

namespace {

using ValuePacker = msgpack::packer<Buffer>;

/// Packs a float itself, because msgpack-c would turn large ones into integers.
template <class Uint>
void pack_real(Buffer& out, BytesView marker, Uint bits) {
  if (std::endian::native == std::endian::little) bits = std::byteswap(bits);
  out.append(marker);
  out.write(reinterpret_cast<const char*>(&bits), sizeof bits);
}

void pack_number(Buffer& out, double number) {
  if (static_cast<double>(to_int64(number)) == number)
    ValuePacker(out).pack_int64(to_int64(number));
  else if (const auto narrow = static_cast<float>(number); narrow == number)
    pack_real(out, "\xca", std::bit_cast<std::uint32_t>(narrow));
  else
    pack_real(out, "\xcb", std::bit_cast<std::uint64_t>(number));
}

/// Packs the value at an absolute index.
void pack_value(lua_State* state, Buffer& out, int index, int depth) {
  constexpr int deepest_table = 16;  // deeper ones become nil, as in Redis
  charge(state, cost::value);
  luaL_checkstack(state, 4, "in cmsgpack.pack");
  ValuePacker packer(out);
  const int type = lua_type(state, index), top = lua_gettop(state);
  if (type == LUA_TSTRING) {
    packer.pack_str(lua_objlen(state, index));
    out.append(to_bytes(state, index));
  } else if (type == LUA_TNUMBER) {
    pack_number(out, lua_tonumber(state, index));
  } else if (type == LUA_TBOOLEAN) {
    lua_toboolean(state, index) ? packer.pack_true() : packer.pack_false();
  } else if (type != LUA_TTABLE || depth == deepest_table) {
    packer.pack_nil();
  } else if (const std::size_t entries = count_entries(state, index); array_length(state, index) == entries) {
    packer.pack_array(entries);
    for (std::size_t i = 1; i <= entries; ++i, lua_pop(state, 1)) {
      lua_rawgeti(state, index, static_cast<int>(i));
      pack_value(state, out, top + 1, depth + 1);
    }
  } else {
    packer.pack_map(entries);
    for (lua_pushnil(state); lua_next(state, index); lua_pop(state, 1)) {
      pack_value(state, out, top + 1, depth + 1);
      pack_value(state, out, top + 2, depth + 1);
    }
  }
}

int cmsgpack_pack(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) > 0, 0, "MessagePack pack needs input.");
  Buffer out(state);
  for (int i = 1; i <= lua_gettop(state); ++i) pack_value(state, out, i, 0);
  return push_bytes(state, out.view());
}

/// Removes the first value from the bytes, and pushes it.
void unpack_value(lua_State* state, BytesView& rest, int depth) {
  using enum wire::Kind;
  charge(state, cost::value);
  Run::of(state).check_depth(depth);
  luaL_checkstack(state, 4, "too many return values at once; use unpack_one or unpack_limit instead.");
  const wire::Head head = wire::read_head(rest);
  if (head.kind == cut || head.own_bytes() > rest.size()) raise_error(state, "Missing bytes in input.");
  const BytesView body = rest.substr(head.size, head.own_bytes() - head.size);
  rest.remove_prefix(head.own_bytes());
  switch (head.kind) {
    case nil: return lua_pushnil(state);
    case boolean: return lua_pushboolean(state, head.number != 0);
    case natural: return lua_pushnumber(state, static_cast<double>(head.number));
    case negative: return lua_pushnumber(state, static_cast<double>(static_cast<std::int64_t>(head.number)));
    case real:
      if (head.size > sizeof(double)) return lua_pushnumber(state, std::bit_cast<double>(head.number));
      return lua_pushnumber(state, std::bit_cast<float>(static_cast<std::uint32_t>(head.number)));
    case bytes: push_bytes(state, body); return;
    case array:
    case map:
      lua_newtable(state);
      for (std::uint64_t i = 1; i <= head.number; ++i) {
        head.kind == map ? unpack_value(state, rest, depth + 1) : lua_pushnumber(state, static_cast<double>(i));
        unpack_value(state, rest, depth + 1);
        lua_rawset(state, -3);
      }
      return;
    default: raise_error(state, "Bad data format in input.");
  }
}

/// Returns the next offset (-1 at the end) and up to `limit` values. If both are 0, returns just all values.
int unpack_values(lua_State* state, int limit, int offset) {
  BytesView rest = check_bytes(state, 1);
  const auto size = static_cast<int>(rest.size());
  if (offset < 0 || limit < 0)
    luaL_error(state, "Invalid request to unpack with offset of %d and limit of %d.", offset, limit);
  if (offset > size) luaL_error(state, "Start offset %d greater than input length %d.", offset, size);
  rest.remove_prefix(offset);
  const bool all = limit == 0 && offset == 0;
  int count = 0;
  for (; !rest.empty() && (all || count < limit); ++count) unpack_value(state, rest, 0);
  if (all) return count;
  lua_pushinteger(state, rest.empty() ? -1 : size - std::ssize(rest));
  lua_insert(state, -count - 1);
  return count + 1;
}

int cmsgpack_unpack(lua_State* state) { return unpack_values(state, 0, 0); }

int cmsgpack_unpack_one(lua_State* state) { return unpack_values(state, 1, luaL_optint(state, 2, 0)); }

int cmsgpack_unpack_limit(lua_State* state) {
  const int limit = luaL_checkint(state, 2);
  return unpack_values(state, limit, luaL_optint(state, 3, 0));
}

}  // namespace

void open_cmsgpack(lua_State* state) {
  lua_newtable(state);
  set_functions(state, {{"pack", cmsgpack_pack},
                        {"unpack", cmsgpack_unpack},
                        {"unpack_limit", cmsgpack_unpack_limit},
                        {"unpack_one", cmsgpack_unpack_one}});
  lua_setglobal(state, "cmsgpack");
}

}  // namespace starling::redis::lua
