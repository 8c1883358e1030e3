#include "gateway/http/json/results.hpp"

#include "base/base64.hpp"
#include "gateway/http/syntax/handles.hpp"
#include "gateway/results/keys.hpp"
#include "redis/encoding/value_json.hpp"

namespace starling::gateway::http {
namespace {

template <class List>
void add_fields(Json& object, List, const auto& from);

Json json_as(results::Flag, bool flag) { return flag; }
Json json_as(results::Number, std::uint64_t number) { return std::min(number, integer_max); }
Json json_as(results::Duration, std::uint64_t ms) { return json_as(results::Number(), ms); }
Json json_as(results::Microseconds, Duration time) { return json_as(results::Number(), time / 1us); }
Json json_as(results::Time, std::uint64_t unix_ms) { return json_as(results::Number(), unix_ms); }
Json json_as(results::Text, std::string_view text) { return json_of_bytes(text); }
Json json_as(results::Bytes, BytesView bytes) { return json_of_bytes(bytes); }
Json json_as(results::Opaque, BytesView bytes) { return to_base64(bytes); }
Json json_as(results::Id, NodeId node) { return to_string(node); }
Json json_as(results::IdOrNone, auto id) { return id ? to_string(id) : ""; }

Json json_as(results::AtomicContent, const AtomicContent& content) {
  return starling::redis::json_of_value(content.type, content.bytes);
}

template <std::derived_from<results::Word> Type>
Json json_as(Type type, const auto& value) {
  return word_of(type, value);
}

template <std::derived_from<results::Map> List>
Json json_as(List list, const auto& from) {
  Json object = Json::object();
  add_fields(object, list, from);
  return object;
}

template <class Type>
Json json_as(results::OrNil<Type>, const auto& value) {
  return value ? json_as(Type(), content_of(value)) : Json();
}

template <class Item>
Json json_as(results::Array<Item>, const auto& items) {
  Json array = Json::array();
  for (const auto& item : items) array.push_back(json_as(Item(), item));
  return array;
}

Json json_as(results::Array<results::Value>, const StoredValues& values) {
  Json array = Json::array();
  for (const Bytes& stored : values.stored) array.push_back(json_of_stored(stored, *values.signer));
  return array;
}

Json json_as(results::Array<results::Value>, const BareValue& value) {
  Json array = Json::array();
  array.push_back(json_of_bytes(value.bytes));
  return array;
}

Json json_as(results::Array<results::Bytes>, const ContentTypes& types) {
  Json array = Json::array();
  for (const Bytes& stored : types.stored) array.push_back(json_of_bytes(format::large::type_in(stored)));
  return array;
}

Json json_as(results::Array<results::ListedKey>, const Listing& listing) {
  Json array = Json::array();
  for (std::size_t i = 0; listing.packed != nullptr && i < listing.packed->size(); ++i)
    array.push_back(json_as(results::ListedKey(), PackedItemView(*listing.packed, i)));
  for (const port::ScanReply::Item& item : listing.items) {
    if (listing.is_atomic(item))
      array.push_back(json_as(results::ListedAtomicKey(), ListedAtomicView(item, listing)));
    else
      array.push_back(json_as(results::ListedKey(), ListedKeyView(item, listing, listing.call.signer(item.key))));
  }
  return array;
}

struct JsonSender : results::HttpSender {
  [[gnu::noinline]] void send(std::string_view name, auto type, const auto& value) { set(name, json_as(type, value)); }
  [[gnu::noinline]] void set(std::string_view name, Json&& value) { object[std::string(name)] = std::move(value); }

  Json& object;
};

template <class List>
void add_fields(Json& object, List, const auto& from) {
  PresentFields<FieldCounter<results::HttpSender>> present;
  List::fields(present, from, results::unused);
  // An object that grows copies its members, values of megabytes included.
  object.get_ref<Json::object_t&>().reserve(object.size() + present.size());
  PresentFields<JsonSender> added{{{}, object}};
  List::fields(added, from, results::unused);
}

}  // namespace

void add_read(Json& object, const port::GetReply& reply, const large::Signer& signer) {
  add_fields(object, results::Read(), ReadView(reply, signer));
}

void add_written(Json& object, const port::PutReply& reply, std::string_view warning) {
  if (reply.version) object["siblings"] = reply.siblings;  // in JSON, it comes before the version
  add_fields(object, results::Written(), WrittenView{.reply = reply, .warning = warning});
}

Json json_of_atomic(const port::AtomicReply& reply) { return json_as(results::AtomicState(), AtomicView(reply)); }

Json json_of_listing(const Call& call, const port::ScanReply& reply, std::optional<BytesView> bucket) {
  if (call.method->writes()) return json_as(results::ItemsDeleted(), reply);
  if (!call.method->has(protocol::limit)) return json_as(results::ItemCount(), reply);
  const PageView page{.reply = reply, .items = {reply, call}, .bucket = bucket};
  return call.method->has(protocol::position) ? json_as(results::ItemChanges(), page) : json_as(results::Page(), page);
}

Json json_of_stored(BytesView stored, const large::Signer& signer) {
  const auto manifest = format::large::manifest_in(stored);
  if (!manifest) return json_of_bytes(format::large::value_in(stored));
  return json_as(results::LargeValue(),
                 LargeView{manifest->bytes, path_of(*manifest, signer), format::large::type_in(stored)});
}

}  // namespace starling::gateway::http
