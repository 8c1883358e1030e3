#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "format/msgpack_cursor.hpp"
#include "wire/fields.hpp"

/// Packs the types that fields are made of, for nodes that speak `version`. Each write() takes a Cursor or a SizeBound,
/// and returns it advanced. Each byte is copied once, to where it is sent from.
namespace starling::wire {

/// Takes the place of a Cursor, and adds up the most that the cursor can write.
struct [[nodiscard]] SizeBound {
  std::size_t bytes{};

  SizeBound nil() const { return head(); }
  SizeBound boolean(bool) const { return head(); }
  SizeBound natural(std::uint64_t) const { return head(); }
  SizeBound array(std::uint32_t) const { return head(); }
  SizeBound bin(BytesView value) const { return head().raw(value); }
  SizeBound str_head(std::size_t) const { return head(); }
  SizeBound bin_head(std::size_t) const { return head(); }
  SizeBound raw(BytesView value) const { return {bytes + value.size()}; }
  SizeBound head() const { return {bytes + Cursor::head_bytes_max}; }
};

/// Appends the output of `write_to`, which is called with a SizeBound and then with a Cursor.
void append_written(Bytes& out, const auto& write_to) {
  const std::size_t before = out.size(), most = write_to(SizeBound{before}).bytes;
  out.resize_and_overwrite(most, [&](char* data, std::size_t) {
    const auto size = static_cast<std::size_t>(write_to(Cursor{data + before}).at - data);
    ensure(size <= most, "both passes over a message write the same fields");
    return size;
  });
}

/// Nothing, the 4 + 2 bytes of an IPv4 address and port, or the 16 + 2 of IPv6.
Bytes address_bytes(const Address& address);

template <class To>
[[gnu::noinline]] To write(To to, const Address& address, Version) {
  return to.bin(address_bytes(address));
}
/// A signed number goes in two's complement.
template <class To, class Number>
requires std::unsigned_integral<Number> || std::same_as<Number, std::int64_t> || std::is_enum_v<Number>
To write(To to, Number value, Version) {
  if constexpr (std::same_as<Number, bool>)
    return to.boolean(value);
  else
    return to.natural(static_cast<std::uint64_t>(value));
}
template <class To, class Tag, class Rep>
To write(To to, Id<Tag, Rep> id, Version) {
  return to.natural(id.value);
}
/// Nanoseconds. What is overdue has nothing left.
template <class To>
To write(To to, Duration duration, Version) {
  return to.natural(duration.count() < 0 ? 0 : static_cast<std::uint64_t>(duration.count()));
}
inline SizeBound write(SizeBound to, BytesView bytes, Version) { return to.bin(bytes); }
[[gnu::noinline, gnu::flatten]] inline Cursor write(Cursor to, BytesView bytes, Version) { return to.bin(bytes); }
template <class To>
To write(To to, const Secret& secret, Version) {
  return to.bin({reinterpret_cast<const char*>(secret.data()), secret.size()});
}

template <class To, class T>
To write(To to, const Since<T>& field, Version version) {
  const bool counts = std::same_as<To, SizeBound> || exists(field, version);  // most of a bound is then a constant
  return counts ? write(to, field.field, version) : to;
}

template <class To, class... Field>
To write_all(To to, const std::tuple<Field...>& values, Version version) {
  std::apply([&](const auto&... value) { ((to = write(to, value, version)), ...); }, values);
  return to;
}

/// Each struct is one flat function, in which the tuple of its fields costs nothing.
template <class To, Struct T>
[[gnu::noinline, gnu::flatten]] To write(To to, const T& value, Version version) {
  const auto values = fields(value);
  return write_all(to.array(count_fields(values, version)), values, version);
}

template <class To, Struct T>
[[gnu::noinline, gnu::flatten]] To write_numbered(To to, const T& value, Version version) {
  const auto values = fields(value);
  return write_all(to.array(1 + count_fields(values, version)).natural(kind(Type<T>{}).number), values, version);
}

/// One of several structs: [number, field, ...].
template <class To, Struct... T>
To write(To to, const std::variant<T...>& one, Version version) {
  return std::visit([=](const auto& value) { return write_numbered(to, value, version); }, one);
}

template <class To, class T>
To write(To to, const std::optional<T>& value, Version version) {
  return value ? write(to, *value, version) : to.nil();
}

template <class To, class T>
To write(To to, const std::vector<T>& items, Version version) {
  to = to.array(static_cast<std::uint32_t>(items.size()));
  for (const T& item : items) to = write(to, item, version);
  return to;
}

}  // namespace starling::wire
