#include "gateway/http/routing/router.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "gateway/http/json/errors.hpp"
#include "gateway/http/routing/origin.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "gateway/operation/names.hpp"

namespace starling::gateway::http {

namespace {

/// A route with its method, prepared for matching.
struct RouteRow {
  const Method* method{};
  const Route* route{};
  std::string_view fixed;  ///< the path up to its parameter

  bool matches(std::string_view path) const {
    if (!path.starts_with(fixed)) return false;
    const std::string_view rest = path.substr(fixed.size());
    return fixed.size() < route->path.size() ? !rest.empty() : rest.empty() || rest == "/";
  }
};

std::vector<RouteRow> list_routes(bool is_v2) {
  std::vector<RouteRow> rows;
  for (const Method& method : protocol::methods)
    for (const Route& route : method.routes)
      if (route.is_v2() == is_v2) rows.push_back({&method, &route, route.path.substr(0, route.path.find('{'))});
  return rows;
}

/// Returns the routes of a path's version.
const std::vector<RouteRow>& routes_for(std::string_view path) {
  static const std::vector<RouteRow> v2 = list_routes(true), others = list_routes(false);
  return path.starts_with("/v2/") ? v2 : others;
}

/// Returns whether a path of /v2 ends where its key should begin. fetch() sends that for the key ".".
bool lacks_key(std::string_view path) {
  return path.ends_with('/') && std::ranges::any_of(routes_for(path), [&](const RouteRow& row) {
           return row.fixed == path && row.route->is_v2() && row.route->path.ends_with("{key}");
         });
}

Response no_route(const Request& request, std::string_view path) {
  std::vector<std::string_view> verbs;
  for (const RouteRow& row : routes_for(path))
    if (row.matches(path)) verbs.insert(verbs.end(), row.route->verbs.begin(), row.route->verbs.end());
  if (verbs.empty())
    return error_response({ErrorCode::not_found,
                           fmt::format("there is no {} here: a key is at {}/kv/KEY, the cluster at /v1/cluster/status",
                                       gateway::quoted(path), path.starts_with("/v2") ? "/v2" : "/v1")});
  const std::string allowed = fmt::format("{}", fmt::join(verbs, ", "));
  return error_response(405,
                        {ErrorCode::unsupported, fmt::format("{} is not allowed here: use {}", request.verb, allowed)})
      .with("Allow", allowed);
}

/// Fills in method and route, or returns why there are none.
std::optional<Response> find_route(const Request& request, const Settings& settings, Endpoint& endpoint) {
  const std::string_view path = endpoint.target.path;
  if (lacks_key(path))
    return error_response(
        {ErrorCode::invalid, fmt::format("the key is empty: write {0}KEY, or {0}-?key=KEY if it is . or ..", path)});
  for (const RouteRow& row : routes_for(path)) {
    if (!row.matches(path)) continue;
    const Route& route = *row.route;
    if (route.smaller_store && !settings.smaller_stores)
      return error_response(
          {ErrorCode::not_found,
           fmt::format("{} is switched off: http.smaller_stores is false in this node's configuration", route.path)});
    if (!route.verbs.contains(request.verb)) continue;
    // An empty variable in a script must not turn the delete of one item into that of all.
    if (route.format == Format::listing && row.method->writes() && path != route.path)
      return error_response(
          {ErrorCode::invalid, "the sort key is empty: name one, or omit the last slash to delete a range"});
    endpoint.method = row.method;
    endpoint.route = &route;
    return std::nullopt;
  }
  return no_route(request, path);
}

std::optional<Response> check_headers(const Request& request, const Endpoint& endpoint, bool safe) {
  const auto refuse = [](std::uint16_t status, const char* message) {
    return error_response(status, {ErrorCode::invalid, message});
  };
  const auto differs = [&](std::string_view name, std::string_view usual) {
    return !request.field(name).empty() && lower(request.field(name)) != usual;
  };
  if (differs("expect", "100-continue")) return refuse(417, "the only Expect that is supported is 100-continue");
  if (request.has_body && differs("content-encoding", "identity"))
    return refuse(415,
                  "Content-Encoding is not supported: send the body unencoded, or omit the header to store it as it is")
        .with("Accept-Encoding", "identity");
  if (request.has("x-http-method-override") && differs("x-http-method-override", lower(request.verb)))
    return refuse(400, "X-HTTP-Method-Override is not supported: use the method itself");
  const Method& method = *endpoint.method;
  const Format format = endpoint.route->format;
  if (request.has("content-range") && (format != Format::upload || !method.has(protocol::value)))
    return refuse(400, "Content-Range is not supported here: send the whole body, or resume through /v1/uploads");

  if (safe && !endpoint.route->result.empty() && request.has("range"))
    return refuse(400, "Range does not apply to JSON: read the bytes at /v2/raw/KEY");

  // In /v2, a 412 says that a condition was checked.
  const std::uint16_t unchecked = endpoint.route->is_v2() ? 400 : 412;
  // Only a single value has an entity tag.
  const bool tagged = format == Format::value || format == Format::atomic;
  const bool unconditional = method.writes() && !method.has(protocol::context) && !method.has(protocol::if_version);
  if ((tagged || format == Format::result) && unconditional && is_conditional(request))
    return refuse(unchecked, "this request cannot be conditional: use If-Match and If-None-Match with PUT or DELETE");
  if (!tagged && ((request.has("if-match") && (!safe || request.field("if-match") != "*")) ||
                  (!safe && request.has("if-none-match"))))
    return refuse(
        unchecked,
        "this address has no ETag: If-Match and If-None-Match apply to one key, or to the commit of an upload");
  if (safe || method.permission == Permission::read) return std::nullopt;
  if (request.has("if-unmodified-since") && !request.has("if-match"))
    return refuse(unchecked, "values have no modification date: use If-Match with an ETag");
  if (request.has("starling-ttl-ms")) return refuse(400, "Starling-TTL-Ms is a response header: write ?ttl=10m");
  if (request.has("range")) return refuse(400, "Range applies to reads only: a write covers the whole value");
  if (!request.field("starling-context").empty() && !method.has(protocol::context))
    return refuse(400,
                  "Starling-Context has no effect here: send it with a write of one key, or the commit of an upload");
  return std::nullopt;
}

}  // namespace

std::expected<Endpoint, Response> route_request(const Request& request, const Settings& settings) {
  auto target = read_target(request.target);
  if (!target) return std::unexpected(error_response(target.error()));
  Endpoint endpoint{.target = *std::move(target)};
  std::optional<Response> refusal = find_route(request, settings, endpoint);
  const bool safe = (request.verb == "GET" || request.verb == "HEAD") &&
                    (refusal || endpoint.method->permission != Permission::write);
  if (auto foreign = check_origin(request, endpoint, safe, settings)) refusal = std::move(foreign);
  if (!refusal) refusal = check_headers(request, endpoint, safe);
  if (refusal) return std::unexpected(*std::move(refusal));
  return endpoint;
}

}  // namespace starling::gateway::http
