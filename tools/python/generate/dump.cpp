// Prints the method table as JSON, for tools/generate. Uses only the standard library, so it needs no build directory.

#include <iomanip>
#include <iostream>
#include <ranges>
#include <utility>
#include <vector>

#include "protocol/table.hpp"

namespace starling::protocol {
namespace {

template <class T>
void print(const T& item);

/// Prints the members of an object, from alternating names and values.
void members(std::string_view name, const auto& member, const auto&... rest) {
  std::cout << std::quoted(name) << ':';
  print(member);
  if constexpr (sizeof...(rest) > 0) {
    std::cout << ',';
    members(rest...);
  }
}

void describe(const Option& row) {
  members("name", row.name, "type", row.type, "since", row.since, "help", row.help, "min", row.min, "max",
          row.max == integer_max ? nullptr : &row.max, "fallback", row.fallback, "choices", row.choices, "http",
          row.http, "flag", row.flag, "excludes", row.excludes, "never_ignored", row.never_ignored, "feature",
          row.feature);
}

void describe(const QueryParameter& parameter) { members("name", parameter.name, "option", parameter.option); }

void describe(const std::pair<Method, Route>& endpoint) {
  const auto& [row, route] = endpoint;
  std::vector<QueryParameter> query;
  for_each_in_query(row, route, [&](const QueryParameter& parameter) { query.push_back(parameter); });
  members("verbs", route.verbs, "path", route.path, "format", route.format, "smaller_store", route.smaller_store,
          "query", query, "path_parameter", row.path_parameter(), "result", route.result, "is_v2", route.is_v2());
}

void describe(const Method& row) {
  std::vector<std::pair<Method, Route>> routes;
  for (const Route& route : row.routes) routes.emplace_back(row, route);
  members("name", row.name, "since", row.since, "permission", row.permission, "effect", row.effect, "target",
          row.target, "help", row.help, "parameters", row.parameters, "options", row.options, "result", row.result,
          "routes", routes, "strict", row.strict, "rpc", row.rpc, "manages_users", row.manages_users);
}

template <class T>
void print(const T& item) {
  if constexpr (std::is_same_v<T, std::string_view>) {
    std::cout << std::quoted(item);
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    std::cout << static_cast<std::uint64_t>(item);
  } else if constexpr (std::is_pointer_v<T>) {
    if (item != nullptr) return print(*item);
    std::cout << "null";
  } else if constexpr (std::ranges::range<T>) {
    std::cout << '[';
    for (const char* separator = ""; const auto& element : item) {
      std::cout << std::exchange(separator, ",");
      print(element);
    }
    std::cout << ']';
  } else {
    std::cout << '{';
    describe(item);
    std::cout << '}';
  }
}

}  // namespace
}  // namespace starling::protocol

int main() { starling::protocol::print(starling::protocol::methods); }
