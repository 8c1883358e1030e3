#pragma once

#include "protocol/option.hpp"

namespace starling::protocol {

/// What a caller needs. `none` needs no login, and `login` no grant.
enum class Permission : std::uint8_t { none, login, read, write, monitor, backup, admin, link };

/// Whether a method writes, which decides what a client does after an attempt without an answer.
enum class Effect : std::uint8_t {
  reads,          ///< it is retried
  idempotent,     ///< it writes, and is retried
  by_request_id,  ///< it writes, and is retried with the same request id
  once,           ///< it writes, and is not retried: a late attempt could undo a later change
};

/// The nodes that a client asks.
enum class Target : std::uint8_t {
  replica,   ///< a replica of the key or partition, and then any member
  proposer,  ///< the first reachable replica of the atomic key, where the requests of all clients share rounds
  member,    ///< any
  transfer,  ///< any; it continues an upload or download, so a client waits for one to come back
  cluster,   ///< one that the client was given, and then any member
  node,      ///< only one that the client was given, because the result depends on it
};

/// The form of a route's request and response. Selects a codec of gateway/http.
enum class Format : std::uint8_t {
  value,    ///< a value as raw bytes
  listing,  ///< a page of keys or items, or their number
  atomic,
  upload,
  batch,         ///< JSON items with keys, and with values if the method writes
  batch_delete,  ///< JSON items with keys and contexts
  pairs,         ///< arrays of {"encoding", "data"}
  json,          ///< the method's parameters and result as JSON objects; a GET also takes a query
  result,        ///< parameters in the address, and the result as JSON; in /v1, 404 if its `found` is false
  probe,
  metrics,
  page,
  openapi,
  members,
  feed,  ///< options in the query, and the position in a JSON body
};

struct Route {
  List<std::string_view, 3> verbs;
  std::string_view path;  ///< a final "{...}" matches the rest, and is Method::path_parameter()
  Format format{};
  const Option* extra{};      ///< is in this route's query under its own name, although it has no Option::http
  bool smaller_store{};       ///< subject to http.smaller_stores; a put replaces the key's values
  std::string_view result{};  ///< in /v2: the document of its answer, or of each item of a batch

  /// Returns whether it answers with the documents of gateway/http/json/entries.hpp.
  constexpr bool is_v2() const { return path.starts_with("/v2/"); }
};

/// Returns a route that answers with the document `result`.
constexpr Route answering(std::string_view result, Route route) {
  route.result = result;
  return route;
}

// clang-format off
inline constexpr Option key_in_query{.name = "key", .type = Type::bytes, .since = "0.6.0",
    .help = "The key, if the path has a hyphen in its place. Most clients cannot send the keys . and .. in a path",
    .http = "key"};
inline constexpr Option preview{.name = "preview", .type = Type::number, .since = "0.6.0",
    .help = "Return at most this many bytes of each value", .min = 1, .http = "preview"};
// clang-format on

/// One row of the method table.
struct Method {
  std::string_view name;
  std::string_view since;  ///< the first release that has it
  Permission permission{};
  Effect effect{};
  Target target{};
  std::string_view help;
  /// Positional. The last may be given as an option if `options` lists it too.
  List<const Option*, parameters_max> parameters{};
  Options options{};
  std::string_view result{};  ///< its type in protocol/results
  List<Route, 4> routes{};
  std::string_view text_verb{};  ///< its command on the text port
  bool strict{};                 ///< refuses unknown options, which the methods of the first releases ignore
  bool rpc = true;               ///< callable by name over MessagePack-RPC
  bool manages_users{};          ///< needs a login over TLS, whatever the security mode
  bool polled{};                 ///< called all the time, so the audit log has only its changes and failures
  bool one_step{};               ///< usually one core request, which needs no task (gateway/tasks/one_step.hpp)

  constexpr bool writes() const { return effect != Effect::reads; }
  constexpr bool accesses_data() const {
    return permission == Permission::read || permission == Permission::write ||
           (permission == Permission::backup && !manages_users);
  }
  bool has(const Option& option) const { return parameters.contains(&option) || options.contains(&option); }
  /// Returns the parameter that ends a route's path: the key, or else the first.
  constexpr const Option* path_parameter() const {
    return parameters[parameters.size() > 1 && parameters[1]->name == "key" ? 1 : 0];
  }
  /// Returns null if the method has no such option.
  constexpr const Option* find_option(std::string_view option) const {
    for (const Option* own : options)
      if (own->name == option) return own;
    return nullptr;
  }
};

struct QueryParameter {
  std::string_view name;
  const Option* option{};
};

/// Calls `visit` with each parameter that the query of a route may have.
void for_each_in_query(const Method& method, const Route& route, const auto& visit) {
  if (route.format == Format::pairs) return;
  if (route.format == Format::json) {
    if (route.verbs[0] != "GET") return;
    const auto named = [](const Option* one) { return QueryParameter{one->http.empty() ? one->name : one->http, one}; };
    for (const Option* parameter : method.parameters) visit(named(parameter));
    for (const Option* option : method.options) visit(named(option));
    return;
  }
  for (bool reached_path = false; const Option* parameter : method.parameters) {
    reached_path |= route.path.ends_with('}') && parameter == method.path_parameter();
    const bool in_path_or_body = reached_path && parameter->type == Type::bytes;
    if (!parameter->http.empty() && !in_path_or_body) visit(QueryParameter{parameter->http, parameter});
  }
  for (const Option* option : method.options)
    if (!option->http.empty() && !method.parameters.contains(option)) visit(QueryParameter{option->http, option});
  if (route.extra != nullptr) visit(QueryParameter{route.extra->name, route.extra});
  if (route.is_v2() && route.path.ends_with("{key}")) visit(QueryParameter{key_in_query.http, &key_in_query});
  if (!method.writes() && route.result.contains("Entry")) visit(QueryParameter{preview.http, &preview});
}

}  // namespace starling::protocol
