#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "gateway/http/routing/router.hpp"

namespace starling::gateway::http {

/// Returns the names that the query of a route may have.
std::vector<std::string_view> query_parameters(const Method& method, const Route& route);

/// Decodes path, query and Starling-Context with the method's decoder. Parameters that the body supplies are left
/// empty. An unknown parameter is refused, so that a typo never reads or writes another bucket.
Result<Operation> decode_target(const Request& request, const Endpoint& endpoint);

/// Packs the query of a Format::json route as a map, with the names that its body would have.
Result<Bytes> pack_query(const Endpoint& endpoint);

/// Parses a boolean parameter. One without a value is true.
std::optional<bool> read_flag(std::string_view text);

}  // namespace starling::gateway::http
