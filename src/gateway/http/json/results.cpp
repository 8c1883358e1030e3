#include "gateway/http/json/results.hpp"

#include "gateway/http/json/errors.hpp"
#include "gateway/http/syntax/handles.hpp"
#include "redis/encoding/value_json.hpp"

namespace starling::gateway::http {

Json json_as(results::Error, const port::Failure& failure) { return json_of_error(failure.error, failure.acked); }

Json json_as(results::AtomicContent, const AtomicContent& content) {
  return starling::redis::json_of_value(content.type, content.bytes);
}

Json json_as(results::Array<results::Value>, const StoredValues& values) {
  Json array = Json::array();
  for (const Bytes& stored : values.stored) {
    const auto view = view_if_large(stored, *values.signer);
    array.push_back(view ? json_as(results::LargeValue(), *view) : json_of_bytes(format::large::value_in(stored)));
  }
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

Json json_of_listing(const Call& call, const port::ScanReply& reply, std::optional<BytesView> bucket) {
  if (call.method->writes()) return json_as(results::ItemsDeleted(), reply);
  if (!call.method->has(protocol::limit)) return json_as(results::ItemCount(), reply);
  const PageView page{.reply = reply, .items = {reply, call}, .bucket = bucket};
  return call.method->has(protocol::position) ? json_as(results::ItemChanges(), page) : json_as(results::Page(), page);
}

std::optional<LargeView> view_if_large(BytesView stored, const large::Signer& signer) {
  const auto manifest = format::large::manifest_in(stored);
  if (!manifest) return std::nullopt;
  return LargeView{manifest->bytes, path_of(*manifest, signer), format::large::type_in(stored)};
}

}  // namespace starling::gateway::http
