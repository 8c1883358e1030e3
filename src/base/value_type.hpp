#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace starling {

/// The type of an atomic key's value. The numbers are stored and sent. redis/encoding/collection.hpp has the encodings.
enum class ValueType : std::uint8_t { string = 0, hash = 1, set = 2, zset = 3, list = 4 };

/// As Redis's TYPE reports them.
inline constexpr std::array<std::string_view, 5> value_type_names{"string", "hash", "set", "zset", "list"};

constexpr std::string_view name_of(ValueType type) { return value_type_names.at(static_cast<std::size_t>(type)); }

constexpr std::optional<ValueType> value_type_named(std::string_view name) {
  const auto* found = std::ranges::find(value_type_names, name);
  if (found == value_type_names.end()) return std::nullopt;
  return static_cast<ValueType>(found - value_type_names.begin());
}

}  // namespace starling
