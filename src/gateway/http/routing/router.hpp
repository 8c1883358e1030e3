#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/syntax/message.hpp"
#include "gateway/http/syntax/target.hpp"
#include "gateway/operation/operation.hpp"

namespace starling::gateway::http {

struct Settings {
  std::vector<std::string> hosts{};  ///< names that the node answers to, besides localhost and IP addresses
  bool smaller_stores = true;
  Duration idempotency_window = 1h;
  /// If set, returns a refusal for a route that this listener does not serve now.
  std::function<std::optional<Response>(std::string_view path)> check_path{};
  /// Caches the last Host that was allowed. Each connection has its own settings, and repeats its Host.
  mutable std::string accepted_authority{};
};

/// The row of the method table that a request addresses.
struct Endpoint {
  const Method* method{};
  const Route* route{};
  Target target;
};

/// Finds the endpoint of a request. Returns a refusal if there is none, if the request's origin may not use it, or if
/// it would ignore a header that changes the request's meaning.
std::expected<Endpoint, Response> route_request(const Request& request, const Settings& settings);

}  // namespace starling::gateway::http
