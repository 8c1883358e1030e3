#pragma once

#include <optional>
#include <string>

#include "gateway/http/routing/router.hpp"

namespace starling::gateway::http {

/// Protects a node from the web pages that its users have open. Returns a refusal for an unknown host name (DNS
/// rebinding), for a cross-origin request other than a link to /, and for a browser's request that is neither `safe`
/// nor provably same-origin.
std::optional<Response> check_origin(const Request& request, const Endpoint& endpoint, bool safe,
                                     const Settings& settings);

/// Returns "SCHEME://HOST:PORT" as the client knows it. Empty behind a proxy, which may have changed any part of that.
std::string base_url(const Request& request);
/// Returns whether the client has named a loopback address, with no proxy in between.
bool came_over_loopback(const Request& request);

}  // namespace starling::gateway::http
