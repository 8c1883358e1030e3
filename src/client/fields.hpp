#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/error.hpp"
#include "format/msgpack_reader.hpp"
#include "starling/result.hpp"
#include "starling/types.hpp"

/// Reads results into structs. A struct names its fields in an overload of name_fields().
namespace starling::client {

/// One entry of a map, with a reader of that value alone: an unknown field is passed over, so a newer node may send
/// more.
struct Field {
  BytesView name;
  wire::Reader value;

  /// Reads the value into `member` if this is the field `wanted`.
  [[gnu::always_inline]] void operator()(BytesView wanted, auto& member) {
    if (name == wanted) read(member);
  }
  /// The same for a field that may be nil, which leaves the member as it is.
  void unless_nil(BytesView wanted, auto& member) {
    if (name == wanted && !value.nil()) read(member);
  }
  /// Calls `visit` with each field of the value, which must be a map.
  void for_each(const auto& visit) {
    for (std::size_t left = value.map(); left > 0; --left) {
      Field field{value.bytes(), wire::Reader(value.skip())};
      visit(field);
      if (!field.value.ok()) value.fail();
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
  template <class T>
  void read(std::vector<T>& items) {
    for (std::size_t left = value.array(); left > 0 && value.ok(); --left) read(items.emplace_back());
  }
  template <class T>
  void read(std::optional<T>& item) {
    read(item.emplace());
  }
  /// Reads a struct. One that is not simply a map has an overload of read_whole().
  template <class T>
  void read(T& whole) {
    if constexpr (requires { read_whole(*this, whole); })
      read_whole(*this, whole);
    else
      for_each([&](Field& field) { name_fields(field, whole); });
  }
};

/// Returns a result as a T; or, given a name, that field of it. Fails with `malformed` for a result that is not what
/// docs/reference/protocol.md says.
template <class T>
api::Result<T> decode(wire::Reader result, BytesView name = {}) {
  T decoded{};
  Field whole{{}, result};
  name.empty() ? whole.read(decoded) : whole.for_each([&](Field& field) { field(name, decoded); });
  if (whole.value.ok()) return decoded;
  return refuse(api::ErrorCode::malformed,
                "the node's answer is not what the protocol says; is it of another version?");
}

}  // namespace starling::client
