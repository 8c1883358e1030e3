#include "gateway/http/routing/router.hpp"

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

bool matches(std::string_view pattern, std::string_view path) {
  if (!pattern.ends_with('}'))
    return path == pattern || (path.ends_with('/') && path.substr(0, path.size() - 1) == pattern);
  const std::size_t fixed = pattern.find('{');
  return path.size() > fixed && path.starts_with(pattern.substr(0, fixed));
}

/// Fills in method and route, or returns why there are none.
std::optional<Response> find_route(const Request& request, const Settings& settings, Endpoint& endpoint) {
  std::vector<std::string_view> verbs;
  for (const Method& method : protocol::methods) {
    for (const Route& route : method.routes) {
      if (!matches(route.path, endpoint.target.path)) continue;
      if (route.smaller_store && !settings.smaller_stores)
        return error_response(
            {ErrorCode::not_found,
             fmt::format("{} is switched off: http.smaller_stores is false in this node's configuration", route.path)});
      if (route.verbs.contains(request.verb)) {
        // An empty variable in a script must not turn the delete of one item into that of all.
        if (route.format == Format::listing && method.writes() && endpoint.target.path != route.path)
          return error_response(
              {ErrorCode::invalid, "the sort key is empty: name one, or omit the last slash to delete a range"});
        endpoint.method = &method;
        endpoint.route = &route;
        return std::nullopt;
      }
      verbs.insert(verbs.end(), route.verbs.begin(), route.verbs.end());
    }
  }
  if (verbs.empty())
    return error_response({ErrorCode::not_found,
                           fmt::format("there is no {} here: a key is at /v1/kv/KEY, the cluster at /v1/cluster/status",
                                       gateway::quoted(endpoint.target.path))});
  const std::string allowed = fmt::format("{}", fmt::join(verbs, ", "));
  return error_response(405,
                        {ErrorCode::unsupported, fmt::format("{} is not allowed here: use {}", request.verb, allowed)})
      .with("Allow", allowed);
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
  if (differs("x-http-method-override", lower(request.verb)))
    return refuse(400, "X-HTTP-Method-Override is not supported: use the method itself");
  const Method& method = *endpoint.method;
  const Format format = endpoint.route->format;
  if (request.has("content-range") && (format != Format::upload || !method.has(protocol::value)))
    return refuse(400, "Content-Range is not supported here: send the whole body, or resume through /v1/uploads");

  // Only a single value has an entity tag.
  const bool tagged = format == Format::value || format == Format::atomic;
  const bool unconditional = method.writes() && !method.has(protocol::context) && !method.has(protocol::if_version);
  if ((tagged || format == Format::result) && unconditional &&
      (request.has("if-match") || request.has("if-none-match")))
    return refuse(412, "this request cannot be conditional: use If-Match and If-None-Match with PUT or DELETE");
  if (!tagged && ((request.has("if-match") && (!safe || request.field("if-match") != "*")) ||
                  (!safe && request.has("if-none-match"))))
    return refuse(
        412, "this address has no ETag: If-Match and If-None-Match apply to one key, or to the commit of an upload");
  if (safe || method.permission == Permission::read) return std::nullopt;
  if (request.has("if-unmodified-since") && !request.has("if-match"))
    return refuse(412, "values have no modification date: use If-Match with an ETag");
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
