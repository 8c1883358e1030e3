#pragma once

#include <chrono>
#include <cstdint>
#include <cstring>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "format/msgpack_reader.hpp"
#include "protocol/results/field.hpp"
#include "starling/types.hpp"

/// Reads results into structs, by their lists of fields (protocol/results).
namespace starling::client {

namespace results = protocol::results;

/// One entry of a map, with a reader at its value. An unknown field is passed over, so a newer node may send more.
struct Field : results::Receiver {
  Field(BytesView key, wire::Reader at_value) : name(key), value(at_value) {}

  BytesView name;
  wire::Reader value;

  /// Compares the name. Unlike operator==, this always compiles to a few instructions for a literal.
  [[gnu::always_inline]] bool is(BytesView wanted) const {
    return name.size() == wanted.size() && std::memcmp(name.data(), wanted.data(), wanted.size()) == 0;
  }

  /// Visits a row of a list: reads the value into `member` if this is the field `wanted`. A field that may be absent
  /// may also be nil.
  template <class When>
  [[gnu::always_inline]] void operator()(BytesView wanted, auto type, When, auto& member) {
    if constexpr (!results::Is<decltype(member), results::Unused>)
      if (is(wanted) && (std::same_as<When, results::Always> || !value.nil())) read_as(type, member);
  }

  /// Calls `visit` with each field of the value, which must be a map. It reads the field's whole value, or nothing.
  void for_each(const auto& visit) {
    for (std::size_t left = value.map(); left > 0 && value.ok(); --left) {
      const BytesView key = value.bytes();
      Field field(key, value);
      visit(field);
      if (field.value.rest().size() == value.rest().size()) field.value.skip();
      value = field.value;
    }
  }

  template <class List>
  void read_fields(List, auto& to) {
    for_each([&](Field& field) { List::fields(field, results::unused, to); });
  }

  /// Reads a value of a list's type. Where the member has another shape, an overload of read_whole() does it.
  template <class Type>
  void read_as(Type type, auto& to) {
    if constexpr (requires { read_whole(*this, type, to); }) {
      read_whole(*this, type, to);
    } else if constexpr (requires { typename Type::Otherwise; }) {
      if (!value.nil()) read_as(typename Type::Otherwise(), to);
    } else if constexpr (requires { to.has_value(); }) {
      read_as(type, to.emplace());
    } else if constexpr (std::derived_from<Type, results::Map>) {
      read_fields(type, to);
    } else if constexpr (requires { to.emplace_back(); }) {
      for (std::size_t left = value.array(); left > 0 && value.ok(); --left)
        read_as(typename Type::Item(), to.emplace_back());
    } else {
      read(to);
    }
  }

  void read(bool& flag) { flag = value.boolean(); }
  void read(std::uint32_t& number) { number = static_cast<std::uint32_t>(value.natural(UINT32_MAX)); }
  void read(std::uint64_t& number) { number = value.natural(); }
  void read(std::int64_t& number) {
    const bool negative = value.peek() == wire::Kind::negative;
    number = static_cast<std::int64_t>(negative ? wire::read_head(value.skip()).number : value.natural(INT64_MAX));
  }
  void read(std::string& bytes) { bytes = value.bytes(); }
  /// Reads nil, which means never, as zero.
  void read(std::chrono::milliseconds& time) {
    time = std::chrono::milliseconds(value.nil() ? 0 : value.natural(INT64_MAX));
  }
  void read(std::chrono::microseconds& time) { time = std::chrono::microseconds(value.natural()); }
  void read(std::chrono::system_clock::time_point& time) {
    time = std::chrono::system_clock::time_point(std::chrono::milliseconds(value.natural()));
  }
  void read(api::Level& level) {
    using api::Level;
    level = Level::number(0);
    if (value.peek() != wire::Kind::bytes) return read(level.count);
    const BytesView word = value.bytes();
    level = word == "one" ? Level::one() : word == "quorum" ? Level::quorum() : word == "all" ? Level::all() : Level();
  }
  void read(std::set<std::string>& strings) {
    for (std::size_t left = value.array(); left > 0 && value.ok(); --left) strings.emplace(value.bytes());
  }
};

}  // namespace starling::client
