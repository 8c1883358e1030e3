#pragma once

#include <string_view>

namespace starling::gateway::http {

/// The text of docs/openapi.json.
extern const std::string_view openapi;

}  // namespace starling::gateway::http
