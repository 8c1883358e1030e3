#include <algorithm>
#include <bit>

#include "redis/lua/libraries.hpp"

namespace starling::redis::lua {

namespace {

struct StructField {
  char type{};
  std::size_t size{};     ///< 0 for a string of any length
  std::size_t padding{};  ///< before the field
  bool big_endian{};

  bool is_string() const { return type == 'c' || type == 's'; }
  /// Returns the offset of a number's byte, counted from the least significant.
  std::size_t offset_of(std::size_t byte) const { return big_endian ? size - 1 - byte : byte; }
};

/// Reads the format in the first argument.
class StructFormat {
 public:
  explicit StructFormat(lua_State* state) : state_(state), at_(luaL_checkstring(state, 1)) {}

  /// Returns the next field, aligned for the offset, or nothing at the end.
  std::optional<StructField> next(std::size_t offset) {
    while (const char type = *at_++) {
      charge(state_, cost::value);
      if (type == '<' || type == '>') {
        big_endian_ = type == '>';
      } else if (type == '!') {
        alignment_ = count(sizeof(double));
        if (!std::has_single_bit(alignment_))
          luaL_error(state_, "alignment %d is not a power of 2", static_cast<int>(alignment_));
      } else if (type != ' ') {
        const std::size_t size = size_of(type), unit = type == 'c' ? 1 : std::clamp<std::size_t>(size, 1, alignment_);
        return StructField{type, size, (unit - (offset & (unit - 1))) & (unit - 1), big_endian_};
      }
    }
    return std::nullopt;
  }

 private:
  std::size_t count(std::size_t otherwise) {
    const char* const first = at_;
    std::size_t number = 0;
    for (; *at_ >= '0' && *at_ <= '9'; ++at_) {
      charge(state_, 1);
      number = number * 10 + (*at_ - '0');
      if (number > INT32_MAX) raise_error(state_, "integral size overflow");
    }
    return at_ == first ? otherwise : number;
  }

  std::size_t size_of(char type) {
    if (type == 's') return 0;
    if (type == 'c') return count(1);
    if (BytesView("bBx").contains(type)) return 1;
    if (BytesView("hH").contains(type)) return 2;
    if (type == 'f') return 4;
    if (BytesView("dlLT").contains(type)) return 8;
    if (type != 'i' && type != 'I')
      luaL_argerror(state_, 1, lua_pushfstring(state_, "invalid format option '%c'", type));
    const std::size_t size = count(4);
    if (size > 32) luaL_error(state_, "integral size %d is larger than limit of 32", static_cast<int>(size));
    return size;
  }

  lua_State* state_;
  const char* at_;
  bool big_endian_{};
  std::size_t alignment_ = 1;
};

Bytes encode_field(const StructField& field, double number) {
  std::uint64_t bits = number >= 0 && number < 0x1p64 ? static_cast<std::uint64_t>(number) : to_int64(number);
  if (field.type == 'f') bits = std::bit_cast<std::uint32_t>(static_cast<float>(number));
  if (field.type == 'd') bits = std::bit_cast<std::uint64_t>(number);
  Bytes bytes(field.size, '\0');
  for (std::size_t i = 0; i < field.size; ++i, bits >>= 8) bytes[field.offset_of(i)] = static_cast<char>(bits);
  return bytes;
}

double decode_field(const StructField& field, BytesView bytes) {
  std::uint64_t bits = 0;
  for (std::size_t i = field.size; i-- > 0;) bits = bits << 8 | static_cast<unsigned char>(bytes[field.offset_of(i)]);
  if (field.type == 'f') return std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  if (field.type == 'd') return std::bit_cast<double>(bits);
  if (field.type < 'a') return static_cast<double>(bits);  // capitals are unsigned
  const std::size_t unused = 64 - 8 * std::clamp<std::size_t>(field.size, 1, 8);
  return static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused);
}

int struct_pack(lua_State* state) {
  StructFormat format(state);
  lua_pushnil(state);  // Redis reports a missing argument as nil
  Buffer out(state);
  int argument = 2;
  while (const auto field = format.next(out.view().size())) {
    out.append(Bytes(field->padding, '\0'));
    if (field->is_string()) {
      const BytesView text = check_bytes(state, argument++);
      luaL_argcheck(state, text.size() >= field->size, argument, "string too short");
      out.append(field->size ? text.substr(0, field->size) : text);
      if (field->type == 's') out.append(Bytes(1, '\0'));
    } else {
      out.append(encode_field(*field, field->type == 'x' ? 0 : check_number(state, argument++)));
    }
  }
  return push_bytes(state, out.view());
}

int struct_unpack(lua_State* state) {
  StructFormat format(state);
  const BytesView data = check_bytes(state, 2);
  luaL_argcheck(state, luaL_optinteger(state, 3, 1) > 0, 3, "offset must be 1 or greater");
  std::size_t at = luaL_optinteger(state, 3, 1) - 1;
  const int arguments = lua_gettop(state);
  while (auto field = format.next(at)) {
    luaL_checkstack(state, 3, "too many results");
    at += field->padding;
    if (field->type == 'c' && field->size == 0) {
      if (lua_gettop(state) == arguments || !lua_isnumber(state, -1))
        raise_error(state, "format 'c0' needs a previous size");
      field->size = to_int64(check_number(state, -1));
      lua_pop(state, 1);
    }
    luaL_argcheck(state, at <= data.size() && field->size <= data.size() - at, 2, "data string too short");
    if (field->type == 's') field->size = data.substr(at).find('\0');
    if (field->size == BytesView::npos) raise_error(state, "unfinished string in data");
    if (field->is_string())
      push_bytes(state, data.substr(at, field->size));
    else if (field->type != 'x')
      lua_pushnumber(state, decode_field(*field, data.substr(at)));
    at += field->size + (field->type == 's' ? 1 : 0);
  }
  lua_pushinteger(state, static_cast<lua_Integer>(at + 1));
  return lua_gettop(state) - arguments;
}

int struct_size(lua_State* state) {
  StructFormat format(state);
  std::size_t size = 0;
  while (const auto field = format.next(size)) {
    luaL_argcheck(state, field->type != 's', 1, "option 's' has no fixed size");
    luaL_argcheck(state, field->type != 'c' || field->size > 0, 1, "option 'c0' has no fixed size");
    size += field->padding + field->size;
  }
  lua_pushinteger(state, static_cast<lua_Integer>(size));
  return 1;
}

}  // namespace

void open_struct(lua_State* state) {
  lua_newtable(state);
  set_functions(state, {{"pack", struct_pack}, {"size", struct_size}, {"unpack", struct_unpack}});
  lua_setglobal(state, "struct");
}

}  // namespace starling::redis::lua
