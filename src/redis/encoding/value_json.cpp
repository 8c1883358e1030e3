#include "redis/encoding/value_json.hpp"

#include <cmath>

#include <nlohmann/json.hpp>

#include "base/base64.hpp"
#include "base/utf8.hpp"
#include "redis/encoding/collection.hpp"

namespace starling::redis {
namespace {

using Json = nlohmann::ordered_json;

Json json_of_item(BytesView item) { return is_utf8(item) ? Json(item) : Json{{"base64", to_base64(item)}}; }

Json json_of_score(BytesView item) {
  const double score = decode_score(item);
  return std::isinf(score) ? Json(score > 0 ? "inf" : "-inf") : Json(score);
}

std::optional<Bytes> item_of_json(const Json& json) {
  if (json.is_string()) return json.get<Bytes>();
  if (json.size() != 1 || !json.contains("base64") || !json.front().is_string()) return std::nullopt;
  return from_base64(json.front().get_ref<const std::string&>());
}

std::optional<Bytes> score_of_json(const Json& json) {
  if (json.is_number()) return encode_score(json.get<double>());
  if (json == "inf" || json == "-inf") return encode_score(json == "inf" ? HUGE_VAL : -HUGE_VAL);
  return std::nullopt;
}

}  // namespace

Json json_of_value(ValueType type, BytesView stored) {
  if (type == ValueType::string || !is_canonical(type, stored)) return json_of_item(stored);
  const Items items = decode_items(stored).value();
  Json json = Json::array();
  if (!has_pairs(type)) {
    for (const BytesView item : items) json.push_back(json_of_item(item));
    return json;
  }
  const auto json_of_second = type == ValueType::zset ? json_of_score : json_of_item;
  for (std::size_t i = 0; i < items.size(); i += 2)
    json.push_back(Json::array({json_of_item(items[i]), json_of_second(items[i + 1])}));
  return json;
}

void add_value(Json& object, ValueType type, BytesView stored) {
  object["value"] = json_of_value(type, stored);
  if (type != ValueType::string) object["type"] = name_of(type);
}

Result<Bytes> collection_of_json(ValueType type, const Json& json) {
  std::vector<Bytes> items;
  const auto add = [&](std::optional<Bytes> item) {
    if (item) items.push_back(std::move(*item));
    return item.has_value();
  };
  const auto add_element = [&](const Json& element) {
    if (!has_pairs(type)) return add(item_of_json(element));
    return element.is_array() && element.size() == 2 && add(item_of_json(element[0])) &&
           add(type == ValueType::zset ? score_of_json(element[1]) : item_of_json(element[1]));
  };
  if (json.is_array() && std::all_of(json.begin(), json.end(), add_element))
    return make_collection(type, Items(items.begin(), items.end()));
  const std::string example = type == ValueType::hash   ? R"([["field","value"]])"
                              : type == ValueType::zset ? R"([["member",1.5]])"
                                                        : R"(["a","b"])";
  return fail(ErrorCode::invalid, "write it like " + example);
}

}  // namespace starling::redis
