#pragma once

#include "gateway/http/routing/router.hpp"

namespace starling::gateway::http {

/// Sets Operation::idempotency_key of a write that has the header Idempotency-Key, or a UUID or ULID as its request id.
/// Fails if the header is invalid, or if the route can neither honour it nor be repeated without harm.
Result<> read_idempotency_key(const Request& request, const Endpoint& endpoint, const Settings& settings,
                              Operation& operation);

}  // namespace starling::gateway::http
