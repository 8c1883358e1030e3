#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "base/base64.hpp"
#include "base/utf8.hpp"

namespace starling::backup {

/// Returns a string, or {"base64": "..."} for bytes that are not UTF-8.
inline nlohmann::ordered_json encode_bytes(const std::string& bytes) {
  return is_utf8(bytes) ? nlohmann::ordered_json(bytes) : nlohmann::ordered_json{{"base64", to_base64(bytes)}};
}

/// Throws if the JSON has another form.
inline std::string decode_bytes(const nlohmann::ordered_json& json) {
  return json.is_object() ? from_base64(json.at("base64").get<std::string>()).value() : json.get<std::string>();
}

}  // namespace starling::backup
