#pragma once

#include "admin/policy/policy_age.hpp"
#include "admin/policy/token_uses.hpp"
#include "health/observe/roster.hpp"

/// Reports on users and their tokens.
namespace starling::admin {

/// Adds the age of the list of users, and warns of an old list and of tokens that expire.
void add_users(const ring::Ring& ring, const PolicyAge& policy_age, Instant now, WallTime wall,
               port::StatusReply& status);
/// Lists the users. Call it after a survey, which collects the uses of their tokens.
port::UsersReply report_users(const health::Roster& roster, const TokenUses& token_uses, Instant now);

}  // namespace starling::admin
