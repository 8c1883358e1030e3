#pragma once

#include <array>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "ring/policy.hpp"

/// The spellings that requests, results, error messages and the audit log share.
namespace starling::gateway {

/// Returns a client's bytes in quotes for a message: printable ASCII, and shortened if they are long.
std::string quoted(BytesView bytes);

// These return the name of a bucket's setting.
std::string_view conflicts_name(bool replace);
std::string_view compression_name(bool compress);
std::string level_name(QuorumLevel level);

struct UserRole {
  std::string_view name;
  bool ring::Grants::*granted;
};
inline constexpr std::array user_roles{UserRole{"monitor", &ring::Grants::monitor},
                                       UserRole{"backup", &ring::Grants::backup},
                                       UserRole{"admin", &ring::Grants::admin}};

}  // namespace starling::gateway
