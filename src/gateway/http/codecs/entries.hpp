#pragma once

#include <string_view>

#include "gateway/http/syntax/message.hpp"

namespace starling::gateway::http {

/// Returns the response to a read under /v2. It is 200, unless the request has a condition.
Response entry_response(const Request& request, const Call& call, const port::GetReply& reply, std::size_t preview);
Response entry_response(const Request& request, const Call& call, const port::AtomicReply& reply, std::size_t preview);

/// Returns the error CONDITION_FAILED, with the key's present state and ETag.
Response condition_response(std::string_view message, const Call& call, const port::GetReply& current);
Response condition_response(std::string_view message, const Call& call, const port::AtomicReply& current);

}  // namespace starling::gateway::http
