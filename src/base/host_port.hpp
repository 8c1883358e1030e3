#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.hpp"

namespace starling {

/// A parsed, unresolved address: "db-1.example:4702", "127.0.0.1:4701" or "[::1]:4701".
struct HostPort {
  std::string host;  ///< without brackets
  std::uint16_t port{};
  friend bool operator==(const HostPort&, const HostPort&) = default;
};
Result<HostPort> parse_host_port(std::string_view text);

/// Returns true for dot-separated labels of letters, digits, "-" and "_". Rejects mistyped IP addresses such as
/// "10.0.0.300".
bool is_host_name(std::string_view host);

}  // namespace starling
