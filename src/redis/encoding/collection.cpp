#include "redis/encoding/collection.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

#include "base/byte_stream.hpp"
#include "redis/encoding/words.hpp"

namespace starling::redis {

bool ElementOrder::operator()(const Element& a, const Element& b) const {
  if (type == ValueType::zset) {
    const double left = decode_score(a.value);
    const double right = decode_score(b.value);
    return left != right ? left < right : a.name < b.name;
  }
  const auto left = to_integer(a.name);
  const auto right = to_integer(b.name);
  if (left && right) return *left < *right;
  return left || right ? left.has_value() : a.name < b.name;
}

std::optional<Items> decode_items(BytesView encoded) {
  ByteReader in(encoded);
  Items items;
  while (!in.rest().empty()) items.push_back(in.sized_bytes());
  if (in.failed()) return std::nullopt;
  return items;
}

void append_item(Bytes& encoded, BytesView item) {
  const Bytes length = encode_varint(item.size());
  encoded.append(length).append(item);
}

Result<Bytes> make_collection(ValueType type, Items items) {
  if (type == ValueType::string) return fail(ErrorCode::invalid, "a string has no elements");
  if (items.empty()) return fail(ErrorCode::invalid, "a collection needs at least one element");
  const bool pairs = has_pairs(type);
  if (pairs && items.size() % 2 != 0) return fail(ErrorCode::invalid, "the last field or member has no value");
  std::vector<Element> elements;
  for (std::size_t at = 0; at < items.size(); at += pairs ? 2 : 1) {
    const BytesView value = pairs ? items[at + 1] : BytesView();
    if (type == ValueType::zset && (value.size() != sizeof(double) || std::isnan(decode_score(value))))
      return fail(ErrorCode::invalid, "a score is not a number");
    elements.push_back({items[at], value});
  }
  if (is_ordered(type)) std::ranges::sort(elements, ElementOrder{type});
  Bytes encoded;
  for (const Element& element : elements) {
    append_item(encoded, element.name);
    if (pairs) append_item(encoded, element.value);
  }
  if (pairs) std::ranges::sort(elements, {}, &Element::name);
  if (type != ValueType::list && std::ranges::adjacent_find(elements, {}, &Element::name) != elements.end())
    return fail(ErrorCode::invalid, "a field or member occurs twice");
  return encoded;
}

bool is_canonical(ValueType type, BytesView encoded) {
  if (type == ValueType::string) return true;
  const auto made = make_collection(type, decode_items(encoded).value_or(Items()));
  return made && *made == encoded;
}

Bytes encode_score(double score) {
  Bytes item(sizeof score, '\0');
  store_fixed64(item.data(), std::bit_cast<std::uint64_t>(score));
  return item;
}

double decode_score(BytesView item) { return std::bit_cast<double>(ByteReader(item).fixed64()); }

}  // namespace starling::redis
