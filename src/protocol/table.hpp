#pragma once

#include "protocol/feed.hpp"
#include "protocol/items.hpp"
#include "protocol/large.hpp"
#include "protocol/links.hpp"
#include "protocol/policy.hpp"

/// The method table: the one declaration of each method and option of the client protocols. The gateway, the clients
/// and kvcli read it, and tools/generate derives the reference, openapi.json and Python's table from it.
namespace starling::protocol {

template <std::size_t... sizes>
consteval auto concatenate(const Method (&... families)[sizes]) {
  std::array<Method, (sizes + ...)> all;
  Method* next = all.data();
  ((next = std::copy_n(families, sizes, next)), ...);
  return all;
}

/// Lists the busiest methods first, because it is searched in order.
inline constexpr auto methods = concatenate(plain_methods, atomic_methods, item_methods, large_methods, backup_methods,
                                            feed_methods, cluster_methods, policy_methods, link_methods);

/// What `hello` lists, so that clients can tell releases apart.
inline constexpr std::string_view features[]{"errors.map",    "kv.scan",      "request_id",   "cluster.init",
                                             "repair.status", "cluster.join", "kv.upload",    "kv.touch",
                                             "atomic.get",    "bucket.set",   "kv.retry_age", "atomic.watch",
                                             "clock",         "user.expires", "item.query",   "item.atomic"};

/// Returns null if there is no such method.
constexpr const Method* find_method(std::string_view name) {
  for (const Method& row : methods)
    if (row.name == name) return &row;
  return nullptr;
}

/// Returns a row of the table. An unknown name does not compile.
consteval const Method& method(std::string_view name) { return *find_method(name); }

/// Returns the position of a row in `methods`.
constexpr std::size_t index_of(const Method& row) { return static_cast<std::size_t>(&row - methods.data()); }

}  // namespace starling::protocol
