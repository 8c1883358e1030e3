#pragma once

#include <optional>

#include "base/hash.hpp"
#include "gateway/http/syntax/message.hpp"

namespace starling::gateway::http {

/// Returns the hash of the Bearer token or Basic password, and nothing without an Authorization header. Any other
/// header counts as a wrong token.
std::optional<TokenHash> read_token(const Request& request);

/// Adds the challenges of a 401. Basic makes browsers ask for the token, so it is offered only over TLS.
void add_challenges(Response& response, bool tls);

}  // namespace starling::gateway::http
