#include "gateway/http/routing/origin.hpp"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "base/address.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/syntax/fields.hpp"
#include "gateway/operation/names.hpp"

namespace starling::gateway::http {

namespace {

/// Returns "db-1.example" for "DB-1.example:4703". An IPv6 address keeps its brackets.
std::string host_of(std::string_view authority) {
  std::string host = lower(authority.ends_with(']') ? authority : authority.substr(0, authority.rfind(':')));
  if (host.ends_with('.')) host.pop_back();
  return host;
}

bool is_allowed(const std::string& host, const Settings& settings) {
  if (host.empty() || host == "localhost" || host.ends_with(".localhost") || parse_address(host + ":1")) return true;
  return std::ranges::any_of(settings.hosts, [&](const std::string& entry) {
    const std::string name = host_of(trimmed(entry));
    return name == host || name == "*" || (name.starts_with("*.") && host.ends_with(name.substr(1)));
  });
}

bool is_link_to_page(const Request& request) {
  return request.verb == "GET" && request.target == "/" && request.field("sec-fetch-mode") == "navigate" &&
         request.field("sec-fetch-dest") == "document" && !request.has("origin");
}

bool is_cross_origin(const Request& request, std::string_view authority, const Settings& settings) {
  const std::string_view site = request.field("sec-fetch-site");
  if (!site.empty() && site != "same-origin" && site != "none") return true;
  if (!request.has("origin")) return false;
  const std::string origin = lower(request.field("origin"));
  if (!origin.starts_with("http://") && !origin.starts_with("https://")) return !origin.empty();
  // One port may serve both schemes, and a page that came without TLS may have been altered.
  if (request.tls && origin.starts_with("http://") && site != "same-origin") return true;
  const std::string page = origin.substr(origin.find("//") + 2);
  // A proxy may have rewritten Host, but the browser has compared the real origins.
  return site == "same-origin" ? !is_allowed(host_of(page), settings) : page != lower(authority);
}

/// Returns whether a browser sent this without naming a page. A prefetch and a redirect look like a typed address.
bool is_unattributed(const Request& request) {
  if (request.has("sec-purpose") || request.has("purpose") || request.field("sec-fetch-site") == "none") return true;
  // Browsers send Sec-Fetch-Site only to localhost and over TLS, and Origin with every verb but GET and HEAD.
  return request.verb == "GET" && !request.has("sec-fetch-site") && !request.has("origin") &&
         request.field("user-agent").contains("Mozilla/");
}

}  // namespace

std::optional<Response> check_origin(const Request& request, const Endpoint& endpoint, bool safe,
                                     const Settings& settings) {
  const std::string_view authority =
      endpoint.target.authority.empty() ? request.field("host") : std::string_view(endpoint.target.authority);
  // Load balancers probe under names of their own.
  const bool probe = endpoint.route != nullptr && endpoint.route->format == Format::probe;
  if (!probe && authority != settings.accepted_authority) {
    const std::string host = host_of(authority);
    const bool certified = request.tls && host == "starling.cluster";  // every node's certificate lists this name
    if (is_allowed(host, settings))
      settings.accepted_authority = authority;
    else if (!certified)
      return error_response(
          421,
          {ErrorCode::denied,
           fmt::format("this node does not know itself as {}: add the name to http.allowed_hosts, or use an IP address",
                       gateway::quoted(host))});
  }
  if (is_cross_origin(request, authority, settings) && !is_link_to_page(request))
    return error_response(
        {ErrorCode::denied,
         "a page of another server sent this, and such pages may not read or change what is stored here"});
  if (!safe && is_unattributed(request))
    return error_response(
        {ErrorCode::denied, "a browser may write only from a page of this server: use a program such as curl"});
  return std::nullopt;
}

std::string base_url(const Request& request) {
  const bool forwarded = std::ranges::any_of(request.fields, [](const Field& field) {
    return field.name.contains("forwarded") || field.name == "via" || field.name == "x-real-ip";
  });
  // By default nginx adds no header, but speaks HTTP/1.0. Its $host drops the port.
  const std::string_view host = request.field("host");
  return forwarded || request.http_1_0 || !host.contains(':')
             ? std::string()
             : fmt::format("{}://{}", request.tls ? "https" : "http", host);
}

bool came_over_loopback(const Request& request) {
  const std::string host = host_of(request.field("host"));
  const auto address = parse_address(host + ":1");
  return !base_url(request).empty() && (address ? is_loopback(*address) : host == "localhost");
}

}  // namespace starling::gateway::http
