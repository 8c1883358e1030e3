#pragma once

#include <algorithm>
#include <array>
#include <concepts>
#include <limits>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "causal/codec.hpp"
#include "format/msgpack_reader.hpp"
#include "wire/fields.hpp"

/// Reads the types that fields are made of, strictly: exact counts, ranges, enumerations.
/// The mirror of write.hpp. Failure sticks to the reader.
namespace starling::wire {

/// Reads what a node has written for `version`.
struct FieldReader : Reader {
  FieldReader(BytesView bytes, Version spoken) : Reader(bytes), version(spoken) {}
  Version version;
  std::size_t list_bytes_left = SIZE_MAX;  ///< the memory that the items of further lists may take
  const causal::Baselines* baselines{};    ///< for the dots in messages of links and the feed
  bool drops_baselines{};
  bool lacks_baseline{};
  const Slice* source{};  ///< in which the bytes may lie; large objects then refer to it
};

[[gnu::noinline]] void read(FieldReader& reader, Address& address);
[[gnu::noinline]] void read(FieldReader& reader, Bytes& bytes);
[[gnu::noinline]] void read(FieldReader& reader, Slice& slice);

inline void read(FieldReader& reader, bool& value) { value = reader.boolean(); }
template <std::unsigned_integral Uint>
requires(!std::same_as<Uint, bool>) void read(FieldReader& reader, Uint& value) {
  value = static_cast<Uint>(reader.natural(std::numeric_limits<Uint>::max()));
}
inline void read(FieldReader& reader, std::int64_t& value) { value = static_cast<std::int64_t>(reader.natural()); }
template <class Tag, class Rep>
void read(FieldReader& reader, Id<Tag, Rep>& id) {
  read(reader, id.value);
}
inline void read(FieldReader& reader, Duration& duration) {
  duration = Duration(static_cast<Duration::rep>(reader.natural(std::numeric_limits<Duration::rep>::max())));
}
template <class Enum>
requires std::is_enum_v<Enum>
void read(FieldReader& reader, Enum& value) {
  value = static_cast<Enum>(reader.natural(static_cast<std::uint64_t>(last_of<Enum>())));
}
inline void read(FieldReader& reader, Secret& secret) {
  const BytesView bytes = reader.bytes();
  if (bytes.size() != secret.size()) return reader.fail();
  std::ranges::copy(bytes, secret.begin());
}
template <class T>
void read(FieldReader& reader, std::optional<T>& value);
template <class T>
void read(FieldReader& reader, std::vector<T>& items);

template <class T>
void read(FieldReader& reader, const Since<T>& field) {
  if (exists(field, reader.version)) read(reader, field.field);
}

template <class... Field>
void read_all(FieldReader& reader, std::tuple<Field...> values) {
  std::apply([&](auto&... value) { (read(reader, value), ...); }, values);
}

template <Struct T>
[[gnu::noinline]] void read(FieldReader& reader, T& value) {
  const auto values = fields(value);
  if (reader.array() != count_fields(values, reader.version)) return reader.fail();
  read_all(reader, values);
}

/// Each message is one flat function, in which the tuple of its fields costs nothing.
template <Struct T>
[[gnu::noinline, gnu::flatten]] void read_numbered(FieldReader& reader, T& value, std::size_t count) {
  const auto values = fields(value);
  if (count != count_fields(values, reader.version) || reader.version < kind(Type<T>{}).since) return reader.fail();
  read_all(reader, values);
}

/// One of several structs: [number, field, ...].
template <Struct... T>
void read(FieldReader& reader, std::variant<T...>& one) {
  using Read = void (*)(FieldReader&, std::variant<T...>&, std::size_t count);
  /// By number; none where a number stands for nothing.
  static constexpr auto reads = [] {
    std::array<Read, 1 + std::max({kind(Type<T>{}).number...})> all{};
    ((all[kind(Type<T>{}).number] =
          [](FieldReader& from, std::variant<T...>& into, std::size_t count) {
            read_numbered(from, into.template emplace<T>(), count);
          }),
     ...);
    return all;
  }();
  const std::size_t count = reader.array();
  const std::uint64_t number = reader.natural(reads.size() - 1);
  if (!reader.ok()) return;
  if (reads[number] == nullptr) return reader.fail();
  reads[number](reader, one, count - 1);
}

template <class T>
[[gnu::noinline]] void read_present(FieldReader& reader, std::optional<T>& value) {
  read(reader, value.emplace(T{}));
}

template <class T>
void read(FieldReader& reader, std::optional<T>& value) {
  if (!reader.nil()) read_present(reader, value);
}

template <class T>
[[gnu::noinline]] void read_items(FieldReader& reader, std::vector<T>& items, std::size_t count) {
  if (count > reader.list_bytes_left / sizeof(T)) return reader.fail();
  reader.list_bytes_left -= count * sizeof(T);
  // The count is the sender's claim: memory follows what has really been read.
  for (std::size_t i = 0; i < count && reader.ok(); ++i) read(reader, items.emplace_back());
}

template <class T>
void read(FieldReader& reader, std::vector<T>& items) {
  if (const std::size_t count = reader.array(); count > 0) read_items(reader, items, count);
}

}  // namespace starling::wire
