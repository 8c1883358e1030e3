#include <strings.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <cstring>

#include <fmt/format.h>

#include "redis/lua/libraries.hpp"

/// The interface of Lua CJSON 2.1.0. That library cannot be interrupted, and allocates outside Lua's allocator. Strict
/// JSON parsers refuse the binary strings that it encodes.
namespace starling::redis::lua {

namespace {

/// The upvalue of all functions of one cjson table.
struct JsonSettings {
  static constexpr int as_null = 2;  ///< a third value of `encode_invalid_numbers`

  int sparse_convert = 0;
  int sparse_ratio = 2;
  int sparse_safe = 10;
  int encode_max_depth = nesting_max;
  int decode_max_depth = nesting_max;
  int precision = 14;
  int keep_buffer = 1;
  int encode_invalid_numbers = 0;
  int decode_invalid_numbers = 1;
};

JsonSettings& json_settings(lua_State* state) {
  return *static_cast<JsonSettings*>(lua_touserdata(state, lua_upvalueindex(1)));
}

constexpr BytesView json_escaped_bytes = "\"\\/\b\f\n\r\t";
constexpr BytesView json_escape_letters = "\"\\/bfnrt";

class JsonEncoder {
 public:
  JsonEncoder(lua_State* state, Buffer& out) : state_(state), settings_(json_settings(state)), out_(out) {}

  /// Encodes the value that it pops.
  void value(int depth) {
    charge(state_, cost::value);
    switch (lua_type(state_, -1)) {
      case LUA_TSTRING: string(to_bytes(state_, -1)); break;
      case LUA_TNUMBER: number(-1); break;
      case LUA_TBOOLEAN: out_.append(lua_toboolean(state_, -1) ? "true" : "false"); break;
      case LUA_TTABLE: table(lua_gettop(state_), depth + 1); break;
      case LUA_TNIL:
      case LUA_TLIGHTUSERDATA: out_.append("null"); break;
      default: refuse(-1, "type not supported");
    }
    lua_pop(state_, 1);
  }

 private:
  void refuse(int index, const char* reason) {
    luaL_error(state_, "Cannot serialise %s: %s", luaL_typename(state_, index), reason);
  }

  void string(BytesView text) {
    out_.append("\"");
    std::size_t copied = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
      const unsigned char byte = text[i];
      if (byte >= ' ' && byte != '"' && byte != '\\' && byte != '/' && byte != 0x7f) continue;
      charge(state_, cost::value);
      out_.append(text.substr(copied, i - copied));
      const std::size_t known = json_escaped_bytes.find(text[i]);
      out_.append(known == BytesView::npos ? fmt::format("\\u{:04x}", byte) : Bytes{'\\', json_escape_letters[known]});
      copied = i + 1;
    }
    out_.append(text.substr(copied));
    out_.append("\"");
  }

  void number(int index) {
    charge(state_, cost::number);
    const double real = lua_tonumber(state_, index);
    if (!std::isfinite(real)) {
      if (!settings_.encode_invalid_numbers) refuse(index, "must not be NaN or Inf");
      if (settings_.encode_invalid_numbers == JsonSettings::as_null) return out_.append("null");
    }
    out_.append(std::isnan(real) ? "nan" : format_number(real, settings_.precision));
  }

  void table(int index, int depth) {
    if (depth > settings_.encode_max_depth || !lua_checkstack(state_, 4))
      luaL_error(state_, "Cannot serialise, excessive nesting (%d)", depth);
    Run::of(state_).check_depth(depth);
    const std::size_t length = array_length(state_, index).value_or(0);
    const bool sparse = settings_.sparse_ratio > 0 && length > static_cast<std::size_t>(settings_.sparse_safe) &&
                        length > count_entries(state_, index) * settings_.sparse_ratio;
    if (sparse && !settings_.sparse_convert) refuse(index, "excessively sparse array");
    if (sparse || length == 0) return object(index, depth);
    for (std::size_t i = 1; i <= length; ++i) {
      out_.append(i == 1 ? "[" : ",");
      lua_rawgeti(state_, index, static_cast<int>(i));
      value(depth);
    }
    out_.append("]");
  }

  void object(int index, int depth) {
    out_.append("{");
    lua_pushnil(state_);
    for (BytesView separator; lua_next(state_, index); separator = ",") {
      out_.append(separator);
      if (!lua_isstring(state_, -2)) refuse(-2, "table key must be a number or string");
      if (lua_type(state_, -2) == LUA_TNUMBER) {
        out_.append("\"");
        number(-2);
        out_.append("\"");
      } else {
        string(to_bytes(state_, -2));
      }
      out_.append(":");
      value(depth);
    }
    out_.append("}");
  }

  lua_State* state_;
  const JsonSettings& settings_;
  Buffer& out_;
};

class JsonDecoder {
 public:
  /// The text ends at its first zero byte.
  JsonDecoder(lua_State* state, const char* text)
      : state_(state), settings_(json_settings(state)), text_(text), at_(text) {}

  /// Pushes the text's value.
  void decode() {
    advance();
    value(1);
    advance();
    expect("T_END", "the end");
  }

 private:
  void refuse(const char* wanted) {
    luaL_error(state_, "Expected %s but found %s at character %d", wanted, Bytes(token_).c_str(),
               static_cast<int>(token_at_ - text_ + 1));
  }
  void expect(BytesView token, const char* wanted) {
    if (token_ != token) refuse(wanted);
  }

  /// Completes the value that begins with the current token.
  void value(int depth) {
    if (token_ == "T_STRING" || token_ == "T_NUMBER" || token_ == "T_BOOLEAN" || token_ == "T_NULL") return;
    const bool object = token_ == "T_OBJ_BEGIN";
    if (!object) expect("T_ARR_BEGIN", "value");
    if (depth > settings_.decode_max_depth || !lua_checkstack(state_, 6))
      luaL_error(state_, "Found too many nested data structures (%d) at character %d", depth,
                 static_cast<int>(at_ - text_));
    Run::of(state_).check_depth(depth);
    lua_newtable(state_);
    const BytesView end = object ? "T_OBJ_END" : "T_ARR_END";
    advance();
    for (int i = 1; token_ != end; ++i, advance()) {
      if (i > 1) {
        expect("T_COMMA", object ? "comma or object end" : "comma or array end");
        advance();
      }
      if (object) {
        expect("T_STRING", "object key string");
        advance();
        expect("T_COLON", "colon");
        advance();
      }
      value(depth + 1);
      object ? lua_rawset(state_, -3) : lua_rawseti(state_, -2, i);
    }
  }

  /// Reads a token, and pushes it if it is a value.
  void advance() {
    charge(state_, cost::value);
    while (*at_ == ' ' || *at_ == '\t' || *at_ == '\n' || *at_ == '\r') ++at_;
    token_at_ = at_;
    token_ = read_token();
  }

  bool take(BytesView word) {
    for (std::size_t i = 0; i < word.size(); ++i)
      if (at_[i] != word[i]) return false;
    at_ += word.size();
    return true;
  }

  BytesView read_token() {
    if (*at_ == '\0') return "T_END";
    if (take("\"")) return read_string();
    if (take(",")) return "T_COMMA";
    if (take(":")) return "T_COLON";
    if (take("{")) return "T_OBJ_BEGIN";
    if (take("}")) return "T_OBJ_END";
    if (take("[")) return "T_ARR_BEGIN";
    if (take("]")) return "T_ARR_END";
    if (take("true") || take("false")) {
      lua_pushboolean(state_, *token_at_ == 't');
      return "T_BOOLEAN";
    }
    if (!take("null")) return read_number();
    lua_pushlightuserdata(state_, nullptr);
    return "T_NULL";
  }

  BytesView read_number() {
    const auto is_digit = [](char letter) { return letter >= '0' && letter <= '9'; };
    const char* digits = *at_ == '-' ? at_ + 1 : at_;
    const bool nonstandard = *at_ == '+' || strncasecmp(digits, "inf", 3) == 0 || strncasecmp(digits, "nan", 3) == 0 ||
                             (*digits == '0' && (is_digit(digits[1]) || digits[1] == 'x' || digits[1] == 'X'));
    if (*at_ != '-' && !is_digit(*at_) && !(nonstandard && settings_.decode_invalid_numbers)) return "invalid token";
    char* end = nullptr;
    lua_pushnumber(state_, std::strtod(at_, &end));
    if (end == at_ || (nonstandard && !settings_.decode_invalid_numbers)) return "invalid number";
    charge(state_, cost::value + (end - at_));
    at_ = end;
    return "T_NUMBER";
  }

  BytesView read_string() {
    string_.clear();
    while (!take("\"")) {
      const char* const from = at_;
      if (const char* fault = read_character()) {
        token_at_ = from;
        return fault;
      }
    }
    push_bytes(state_, string_);
    return "T_STRING";
  }

  /// Appends a byte or an escaped character to the string. Returns the fault, or null.
  const char* read_character() {
    if (*at_ == '\0') return "unexpected end of string";
    if (*at_ != '\\') {
      string_ += *at_++;
      return nullptr;
    }
    if (at_[1] == 'u') return read_code_point() ? nullptr : "invalid unicode escape code";
    const std::size_t known = json_escape_letters.find(at_[1]);
    if (known == BytesView::npos) return "invalid escape code";
    string_ += json_escaped_bytes[known];
    at_ += 2;
    return nullptr;
  }

  bool read_code_unit(unsigned& unit) {
    if (!take("\\u")) return false;
    const char* const from = at_;
    at_ = std::from_chars(from, from + strnlen(from, 4), unit, 16).ptr;
    return at_ - from == 4;
  }

  /// Converts one UTF-16 escape, or a surrogate pair, to UTF-8.
  bool read_code_point() {
    unsigned point = 0;
    if (!read_code_unit(point) || (point & 0xfc00) == 0xdc00) return false;
    if ((point & 0xfc00) == 0xd800) {
      unsigned low = 0;
      if (!read_code_unit(low) || (low & 0xfc00) != 0xdc00) return false;
      point = 0x10000 + ((point & 0x3ff) << 10 | (low & 0x3ff));
    }
    constexpr unsigned markers[] = {0, 0xc0, 0xe0, 0xf0};
    int following = (point >= 0x80) + (point >= 0x800) + (point >= 0x10000);
    string_ += static_cast<char>(markers[following] | point >> 6 * following);
    while (following-- > 0) string_ += static_cast<char>(0x80 | (point >> 6 * following & 0x3f));
    return true;
  }

  lua_State* state_;
  const JsonSettings& settings_;
  const char* text_;
  const char* at_;
  BytesView token_;  ///< its name in error messages, or the fault
  const char* token_at_{};
  Bytes string_;
};

int cjson_encode(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) == 1, 1, "expected 1 argument");
  Buffer out(state);
  JsonEncoder(state, out).value(0);
  return push_bytes(state, out.view());
}

int cjson_decode(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) == 1, 1, "expected 1 argument");
  const BytesView text = check_bytes(state, 1);
  charge(state, text.size() / cost::scanned_bytes_per_step);
  if (text.size() >= 2 && (!text[0] || !text[1])) raise_error(state, "JSON parser does not support UTF-16 or UTF-32");
  JsonDecoder(state, lua_tostring(state, 1)).decode();
  return 1;
}

/// Gives a function exactly this many arguments, and returns the settings.
JsonSettings& begin_setting(lua_State* state, int arguments) {
  luaL_argcheck(state, lua_gettop(state) <= arguments, arguments + 1, "found too many arguments");
  lua_settop(state, arguments);
  return json_settings(state);
}

/// Changes a setting unless the argument is nil, and pushes its value.
int update_integer(lua_State* state, int argument, int& setting, int least, int most) {
  const int wanted = luaL_optint(state, argument, setting);
  if (wanted < least || wanted > most)
    luaL_argerror(state, 1, lua_pushfstring(state, "expected integer between %d and %d", least, most));
  setting = wanted;
  lua_pushinteger(state, setting);
  return 1;
}

int update_switch(lua_State* state, int& setting, bool allows_null) {
  const char* const names[] = {"off", "on", allows_null ? "null" : nullptr, nullptr};
  setting = lua_isboolean(state, 1) ? lua_toboolean(state, 1) : luaL_checkoption(state, 1, names[setting], names);
  if (setting == JsonSettings::as_null) return push_bytes(state, "null");
  lua_pushboolean(state, setting);
  return 1;
}

template <int JsonSettings::*Setting, int Most = INT32_MAX>
int cjson_integer(lua_State* state) {
  return update_integer(state, 1, begin_setting(state, 1).*Setting, 1, Most);
}

template <int JsonSettings::*Setting, bool AllowsNull = false>
int cjson_switch(lua_State* state) {
  return update_switch(state, begin_setting(state, 1).*Setting, AllowsNull);
}

int cjson_sparse_array(lua_State* state) {
  JsonSettings& settings = begin_setting(state, 3);
  update_switch(state, settings.sparse_convert, false);
  update_integer(state, 2, settings.sparse_ratio, 0, INT32_MAX);
  update_integer(state, 3, settings.sparse_safe, 0, INT32_MAX);
  return 3;
}

int cjson_new(lua_State* state) {
  static constexpr luaL_Reg functions[] = {
      {"decode", cjson_decode},
      {"decode_invalid_numbers", cjson_switch<&JsonSettings::decode_invalid_numbers>},
      {"decode_max_depth", cjson_integer<&JsonSettings::decode_max_depth>},
      {"encode", cjson_encode},
      {"encode_invalid_numbers", cjson_switch<&JsonSettings::encode_invalid_numbers, true>},
      {"encode_keep_buffer", cjson_switch<&JsonSettings::keep_buffer>},
      {"encode_max_depth", cjson_integer<&JsonSettings::encode_max_depth>},
      {"encode_number_precision", cjson_integer<&JsonSettings::precision, 14>},
      {"encode_sparse_array", cjson_sparse_array},
      {"new", cjson_new},
      {}};
  lua_newtable(state);
  new (lua_newuserdata(state, sizeof(JsonSettings))) JsonSettings;
  luaL_openlib(state, nullptr, functions, 1);
  lua_pushlightuserdata(state, nullptr);
  lua_setfield(state, -2, "null");
  return 1;
}

}  // namespace

void open_cjson(lua_State* state) {
  cjson_new(state);
  lua_setglobal(state, "cjson");
}

}  // namespace starling::redis::lua
