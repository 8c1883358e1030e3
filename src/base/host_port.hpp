#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.hpp"

namespace starling {

/// A parsed, unresolved address: "db-1.example:4702", "127.0.0.1:4701" or "[::1]:4701".
struct HostPort {
  std::string host;  ///< without brackets
  std::uint16_t port{};
  friend bool operator==(const HostPort&, const HostPort&) = default;
};
Result<HostPort> parse_host_port(std::string_view text);

inline constexpr std::uint16_t standard_client_port = 4701;
inline constexpr std::uint16_t standard_peer_port = 4702;

/// Completes an address as people write it: drops blanks around it, and adds `port` to a host without one. Returns
/// other text unchanged, for parse_host_port() to explain.
std::string with_port(std::string_view text, std::uint16_t port);
/// Splits a list of addresses at its commas, and applies with_port() to each.
std::vector<std::string> split_addresses(std::string_view list, std::uint16_t port);

/// Returns true for dot-separated labels of letters, digits, "-" and "_". Rejects mistyped IP addresses such as
/// "10.0.0.300".
bool is_host_name(std::string_view host);

}  // namespace starling
