#pragma once

#include "client/cluster_answer.hpp"
#include "kvcli/output/output.hpp"

namespace starling::cli {

/// Returns a result, or a part of one, with the protocol's field names. An absent member is null.
template <class T>
Json json_of(T value) {
  if constexpr (requires { value.has_value(); }) {
    return value ? json_of(*value) : Json();
  } else if constexpr (std::same_as<T, std::chrono::milliseconds>) {
    return value.count();
  } else if constexpr (std::integral<T> || std::same_as<T, std::string>) {
    return value;
  } else if constexpr (std::ranges::range<T>) {
    Json array = Json::array();
    for (auto& item : value) array.push_back(json_of(std::move(item)));
    return array;
  } else {
    Json object;
    const auto add = [&](const char* name, auto& member) { object[name] = json_of(std::move(member)); };
    client::name_fields(add, value);
    return object;
  }
}

}  // namespace starling::cli
