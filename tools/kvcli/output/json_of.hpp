#pragma once

#include "client/answer.hpp"
#include "kvcli/output/output.hpp"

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
  void operator()(const char* name, auto type, auto, const auto& member) { object[name] = json_of(member, type); }
  void operator()(const char*, auto, auto, const protocol::results::Unused&) {}

  Json object;
};

template <class T, class Type>
Json json_of(const T& value, [[maybe_unused]] Type type) {
  if constexpr (requires { typename Type::Otherwise; }) {
    return json_of(value, typename Type::Otherwise());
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
  } else if constexpr (requires { value.time_since_epoch(); }) {
    return std::chrono::floor<std::chrono::milliseconds>(value.time_since_epoch()).count();
  } else if constexpr (requires { value.count(); }) {
    return value.count();
  } else {
    return value;
  }
}

}  // namespace starling::cli
