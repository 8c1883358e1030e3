#pragma once

#include <optional>
#include <string_view>

#include "base/base64.hpp"
#include "gateway/http/json/json.hpp"
#include "gateway/results/keys.hpp"

/// Writes documents and the results about keys as JSON, by their lists: json_as() has an overload for each type. All
/// other results are the same in both protocols, so json_of_result() packs and converts them.
namespace starling::gateway::http {

inline Json json_as(results::Flag, bool flag) { return flag; }
inline Json json_as(results::Number, std::uint64_t number) { return std::min(number, integer_max); }
inline Json json_as(results::Duration, std::uint64_t ms) { return json_as(results::Number(), ms); }
inline Json json_as(results::Microseconds, Duration time) { return json_as(results::Number(), time / 1us); }
inline Json json_as(results::Time, std::uint64_t unix_ms) { return json_as(results::Number(), unix_ms); }
inline Json json_as(results::Text, std::string_view text) { return text; }
inline Json json_as(results::Bytes, BytesView bytes) { return json_of_bytes(bytes); }
inline Json json_as(results::Opaque, BytesView bytes) { return to_base64(bytes); }
inline Json json_as(results::Id, NodeId node) { return to_string(node); }
Json json_as(results::IdOrNone, auto id) { return id ? to_string(id) : ""; }
Json json_as(results::Error, const port::Failure& failure);
Json json_as(results::AtomicContent, const AtomicContent& content);
Json json_as(results::Array<results::Value>, const StoredValues& values);
Json json_as(results::Array<results::Value>, const BareValue& value);
Json json_as(results::Array<results::Bytes>, const ContentTypes& types);
Json json_as(results::Array<results::ListedKey>, const Listing& listing);

/// Returns the object that a list makes of its parameters.
template <class List>
Json json_of(const auto&... sources);

template <std::derived_from<results::Word> Type>
Json json_as(Type type, const auto& value) {
  return word_of(type, value);
}

template <std::derived_from<results::Map> List>
Json json_as(List, const auto& from) {
  return json_of<List>(from, results::unused);
}

template <class Type>
Json json_as(results::OrNil<Type>, const auto& value) {
  return value ? json_as(Type(), results::content_of(value)) : Json();
}

template <class Item>
Json json_as(results::Array<Item>, const auto& items) {
  Json array = Json::array();
  for (const auto& item : items) array.push_back(json_as(Item(), item));
  return array;
}

struct JsonSender : results::HttpSender {
  [[gnu::noinline]] void send(std::string_view name, auto type, const auto& value) { set(name, json_as(type, value)); }
  [[gnu::noinline]] void set(std::string_view name, Json&& value) { object[std::string(name)] = std::move(value); }

  Json object = Json::object();
};

template <class List>
Json json_of(const auto&... sources) {
  results::PresentFields<results::FieldCounter<results::HttpSender>> present;
  List::fields(present, sources...);
  results::PresentFields<JsonSender> sender;
  // An object that grows copies its members, values of megabytes included.
  sender.object.get_ref<Json::object_t&>().reserve(present.size());
  List::fields(sender, sources...);
  return std::move(sender.object);
}

/// Returns a page, the changes of a watch or a count, as the call's method has it. `bucket` is that of the query.
Json json_of_listing(const Call& call, const port::ScanReply& reply, std::optional<BytesView> bucket);
/// Returns the size, path and type of a stored value, or nothing if it is not large.
std::optional<LargeView> view_if_large(BytesView stored, const large::Signer& signer);

}  // namespace starling::gateway::http
