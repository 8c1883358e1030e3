#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "format/msgpack_packer.hpp"
#include "wire/fields.hpp"

/// Packs the types that fields are made of. Appends; copies each byte once, to where it is sent from.
namespace starling::wire {

/// Writes for nodes that speak `version`.
struct Writer : Packer {
  Writer(BytesSink& sink, Version spoken) : Packer(sink), version(spoken) {}
  Version version;
};

/// Nothing, the 4 + 2 bytes of an IPv4 address and port, or the 16 + 2 of IPv6.
void write(Writer& writer, const Address& address);

inline void write(Writer& writer, bool value) { value ? writer.pack_true() : writer.pack_false(); }
template <std::unsigned_integral Uint>
requires(!std::same_as<Uint, bool>) void write(Writer& writer, Uint value) { writer.pack_uint64(value); }
/// In two's complement.
inline void write(Writer& writer, std::int64_t value) { writer.pack_uint64(static_cast<std::uint64_t>(value)); }
template <class Tag, class Rep>
void write(Writer& writer, Id<Tag, Rep> id) {
  writer.pack_uint64(id.value);
}
/// Nanoseconds. What is overdue has nothing left.
inline void write(Writer& writer, Duration duration) {
  writer.pack_uint64(duration.count() < 0 ? 0 : static_cast<std::uint64_t>(duration.count()));
}
template <class Enum>
requires std::is_enum_v<Enum>
void write(Writer& writer, Enum value) { writer.pack_uint64(static_cast<std::uint64_t>(value)); }
inline void write(Writer& writer, const Bytes& bytes) { pack_bin(writer, bytes); }
inline void write(Writer& writer, const Secret& secret) {
  pack_bin(writer, {reinterpret_cast<const char*>(secret.data()), secret.size()});
}
template <class T>
void write(Writer& writer, const std::optional<T>& value);
template <class T>
void write(Writer& writer, const std::vector<T>& items);

template <class T>
void write(Writer& writer, const Since<T>& field) {
  if (exists(field, writer.version)) write(writer, field.field);
}

template <class... Field>
void write_all(Writer& writer, const std::tuple<Field...>& values) {
  std::apply([&](const auto&... value) { (write(writer, value), ...); }, values);
}

template <Struct T>
void write(Writer& writer, const T& value) {
  const auto values = fields(value);
  writer.pack_array(count_fields(values, writer.version));
  write_all(writer, values);
}

/// One of several structs: [number, field, ...].
template <Struct... T>
void write(Writer& writer, const std::variant<T...>& one) {
  std::visit(
      [&]<class One>(const One& value) {
        const auto values = fields(value);
        writer.pack_array(1 + count_fields(values, writer.version));
        writer.pack_uint64(kind(Type<One>{}).number);
        write_all(writer, values);
      },
      one);
}

template <class T>
void write(Writer& writer, const std::optional<T>& value) {
  if (value)
    write(writer, *value);
  else
    writer.pack_nil();
}

template <class T>
void write(Writer& writer, const std::vector<T>& items) {
  writer.pack_array(static_cast<std::uint32_t>(items.size()));
  for (const T& item : items) write(writer, item);
}

}  // namespace starling::wire
