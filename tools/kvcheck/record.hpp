#pragma once

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <vector>

#include "base/time.hpp"

namespace starling::kvcheck {

struct Malformed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Typed access to a JSON object. Throws Malformed, naming the field. A null counts as missing.
class Record {
 public:
  explicit Record(const nlohmann::json& object) : object_(&object) {}

  bool has(const char* name) const { return object_->contains(name) && !object_->at(name).is_null(); }

  template <class T>
  T get(const char* name) const {
    return convert<T>(field(name), name);
  }
  template <class T>
  std::optional<T> find(const char* name) const {
    return has(name) ? std::optional(get<T>(name)) : std::nullopt;
  }
  bool flag(const char* name) const { return find<bool>(name).value_or(false); }
  Instant time(const char* name) const { return {get<Duration>(name)}; }

  template <class T>
  std::vector<T> list(const char* name) const {
    require(field(name).is_array(), name, "a list");
    std::vector<T> items;
    for (const nlohmann::json& item : field(name)) items.push_back(convert<T>(item, name));
    return items;
  }

  template <class T>
  T choice(const char* name, std::initializer_list<std::pair<std::string_view, T>> choices) const {
    const auto word = get<std::string>(name);
    for (const auto& [known, value] : choices)
      if (word == known) return value;
    throw Malformed(fmt::format("unknown {} \"{}\"", name, word));
  }

  static void require(bool holds, const char* name, std::string_view expected) {
    if (!holds) throw Malformed(fmt::format("\"{}\" must be {}", name, expected));
  }

 private:
  const nlohmann::json& field(const char* name) const {
    if (!has(name)) throw Malformed(fmt::format("\"{}\" is missing", name));
    return object_->at(name);
  }

  template <class T>
  static T convert(const nlohmann::json& value, const char* name) {
    if constexpr (std::is_same_v<T, Record>) {
      require(value.is_object(), name, "an object");
      return Record(value);
    } else if constexpr (std::is_same_v<T, Duration>) {
      require(value.is_number() && value >= 0 && value <= 1e9, name, "between 0 and 1e9 seconds");
      return std::chrono::round<Duration>(std::chrono::duration<double>(value.get<double>()));
    } else if constexpr (std::is_same_v<T, std::string>) {
      require(value.is_string() || value.is_number_integer(), name, "a string or an integer");
      return value.is_string() ? value.get<T>() : value.dump();
    } else {
      if constexpr (std::is_same_v<T, bool>)
        require(value.is_boolean(), name, "true or false");
      else if constexpr (std::is_floating_point_v<T>)
        require(value.is_number(), name, "a number");
      else if constexpr (std::is_signed_v<T>)
        require(value.is_number_integer(), name, "an integer");
      else
        require(value.is_number_unsigned() && value.get<T>() >> 53 == 0, name, "an integer from 0 to 2^53 - 1");
      return value.get<T>();
    }
  }

  const nlohmann::json* object_;
};

}  // namespace starling::kvcheck
