#pragma once

#include <optional>
#include <span>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/value_type.hpp"

/// The stored form of hashes, sets, sorted sets and lists: one or more items, each after its length as a varint.
///
///   hash   field, value, ...   in order of insertion
///   set    member, ...         integers in numeric order, then the others in byte order
///   zset   member, score, ...  by score, then by member
///   list   element, ...
namespace starling::redis {

using Items = std::vector<BytesView>;

/// A field and its value, a member and its score, or a single item.
struct Element {
  BytesView name{};
  BytesView value{};
};

constexpr bool has_pairs(ValueType type) { return type == ValueType::hash || type == ValueType::zset; }
constexpr bool is_ordered(ValueType type) { return type == ValueType::set || type == ValueType::zset; }

/// The order of the elements of a type that is_ordered().
struct ElementOrder {
  ValueType type{};
  bool operator()(const Element& a, const Element& b) const;
};

/// Returns views into `encoded`, or nothing if it is malformed.
std::optional<Items> decode_items(BytesView encoded);
void append_item(Bytes& encoded, BytesView item);
/// Sorts the items as the type demands, and encodes them. Fails if there are none, a pair is incomplete, a field or
/// member repeats, or a score is invalid.
Result<Bytes> make_collection(ValueType type, Items items);
/// Returns whether the bytes are a stored form of the type. All are that of a string.
bool is_canonical(ValueType type, BytesView encoded);

/// A score is an IEEE 754 double in 8 bytes, little-endian.
Bytes encode_score(double score);
double decode_score(BytesView item);

}  // namespace starling::redis
