#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/error.hpp"
#include "base/ids.hpp"
#include "gateway/http/json/json.hpp"
#include "gateway/http/syntax/message.hpp"
#include "port/client.hpp"

namespace starling::gateway::http {

Response json_response(std::uint16_t status, const Json& json);
Response json_response(std::uint16_t status, JsonText json);

/// Returns the error map of docs/reference/protocol.md.
Json json_of_error(const Error& error, std::span<const NodeId> acked = {});
/// Returns that map under the status of its code, or under the given one.
Response error_response(const Error& error, std::span<const NodeId> acked = {});
Response error_response(std::uint16_t status, const Error& error, std::span<const NodeId> acked = {});

}  // namespace starling::gateway::http
