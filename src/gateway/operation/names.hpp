#pragma once

#include <array>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "protocol/results/policy.hpp"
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
inline constexpr auto& role_names = protocol::results::Role::words;
inline constexpr std::array user_roles{
    UserRole{role_names[0], &ring::Grants::monitor}, UserRole{role_names[1], &ring::Grants::backup},
    UserRole{role_names[2], &ring::Grants::admin}, UserRole{role_names[3], &ring::Grants::link}};
static_assert(user_roles.size() == role_names.size());

}  // namespace starling::gateway
