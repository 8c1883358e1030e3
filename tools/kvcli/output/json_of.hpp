#pragma once

#include "base/base64.hpp"
#include "client/answer.hpp"
#include "kvcli/output/output.hpp"
#include "protocol/results/presence.hpp"

/// Shows results as JSON, by their lists of fields (src/protocol/results).
namespace starling::cli {

// These apply the differences between a list and kvcli's released output. Most results have none.
void keep_as_released(Json&, auto) {}
void keep_as_released(Json& json, protocol::results::Usage);
void keep_as_released(Json& json, protocol::results::Member);
void keep_as_released(Json& json, protocol::results::Status);
void keep_as_released(Json& json, protocol::results::Upload);

/// Returns a result, or a part of one, with every field that the client reads. An absent member is null.
template <class T, class Type = client::ResultType<T>>
Json json_of(const T& value, Type type = {});

struct JsonFields : protocol::results::Receiver {
  void operator()(std::string_view name, auto type, auto, const auto& member) { send(name, type, member); }
  void operator()(std::string_view, auto, auto, const protocol::results::Unused&) {}

  /// Is compiled once for each type, and not again for each row.
  [[gnu::noinline]] void send(std::string_view name, auto type, const auto& value) { set(name, json_of(value, type)); }
  void set(std::string_view name, Json&& value);

  Json object;
};

template <class T, class Type>
Json json_of(const T& value, [[maybe_unused]] Type type) {
  if constexpr (requires { typename Type::Otherwise; }) {
    return value ? json_of(protocol::results::content_of(value), typename Type::Otherwise()) : Json();
  } else if constexpr (requires { value.has_value(); }) {
    return value ? json_of(*value, type) : Json();
  } else if constexpr (requires { typename Type::Item; }) {
    Json array = Json::array();
    for (const auto& item : value) array.push_back(json_of(item, typename Type::Item()));
    return array;
  } else if constexpr (std::derived_from<Type, protocol::results::Map>) {
    JsonFields fields;
    Type::fields(fields, protocol::results::unused, value);
    keep_as_released(fields.object, type);
    return std::move(fields.object);
  } else if constexpr (std::same_as<Type, protocol::results::Bytes>) {
    return json_bytes(value);
  } else if constexpr (std::same_as<Type, protocol::results::Opaque>) {
    return to_base64(value);
  } else if constexpr (requires { value.time_since_epoch(); }) {
    return std::chrono::floor<std::chrono::milliseconds>(value.time_since_epoch()).count();
  } else if constexpr (requires { value.count(); }) {
    return value.count();
  } else {
    return value;
  }
}

}  // namespace starling::cli
