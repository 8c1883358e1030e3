#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/operation.hpp"

namespace starling::gateway {

class Arguments;

/// What a caller needs. `none` needs no login, and `login` no grant.
enum class Permission : std::uint8_t { none, login, read, write, monitor, backup, admin };

/// A list of names, written with spaces between them.
struct Names : std::vector<std::string> {
  Names() = default;
  Names(const char* text);
  Names(const std::string& text) : Names(text.c_str()) {}

  bool contains(std::string_view name) const { return std::ranges::find(*this, name) != end(); }
};

/// The form of a route's request and response. Selects a codec of gateway/http.
enum class Format : std::uint8_t {
  value,    ///< a value as raw bytes
  listing,  ///< a page of keys
  atomic,
  upload,
  batch,
  pairs,  ///< arrays of {"encoding", "data"} (docs/smaller-stores.md)
  json,   ///< the method's parameters and result as JSON objects
  probe,
  metrics,
  page,
  openapi,
};

struct Route {
  Names verbs;
  std::string_view path;  ///< a final "{...}" matches the rest, and is the method's first parameter
  Format format{};
  bool smaller_store{};  ///< subject to http.smaller_stores; a put replaces the key's values
};

/// One row of the method table, which all protocols share.
struct Method {
  struct Limits {
    std::size_t bytes{};  ///< of a value in one message
    std::size_t items{};  ///< of a batch or page
  };

  std::string_view name;
  Permission permission{};
  Names parameters;  ///< positional; the last may be given as an option if `options` lists it too
  Names options;
  Action (*decode)(Arguments&){};
  std::vector<Route> routes{};
  Limits limits{};
  std::string_view text_verb{};  ///< its command on the text port
  bool rpc = true;               ///< callable by name over MessagePack-RPC
  bool manages_users{};          ///< needs a login over TLS, whatever the security mode
  bool strict{};                 ///< refuses unknown options, which the methods of the first releases ignore
};

std::span<const Method> methods();
/// Returns null if there is no such method.
const Method* find_method(std::string_view name);
/// Returns a method that is known to exist. Not for names that clients send.
const Method& method_named(std::string_view name);

}  // namespace starling::gateway
