#pragma once

#include <nlohmann/json_fwd.hpp>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/value_type.hpp"

/// The value of an atomic key as HTTP, kvcli and exports show it. Bytes that are not UTF-8 are {"base64": "..."}.
///
///   set, list   ["a", "b"]
///   hash        [["field", "value"]]
///   zset        [["member", 1.5], ["last", "inf"]]
namespace starling::redis {

nlohmann::ordered_json json_of_value(ValueType type, BytesView stored);
/// Sets the object's "value", and for a collection its "type".
void add_value(nlohmann::ordered_json& object, ValueType type, BytesView stored);
/// Returns the stored form. Members may come in any order.
Result<Bytes> collection_of_json(ValueType type, const nlohmann::ordered_json& json);

}  // namespace starling::redis
