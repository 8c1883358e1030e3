#pragma once

#include "node/cluster.hpp"

/// Reports on users and their tokens.
namespace starling::node {

/// Adds the age of the list of users, and warns of an old list and of tokens that expire.
void add_users(const Cluster& cluster, Instant now, WallTime wall, port::StatusReply& status);
/// Lists the users. Call it after a survey, which collects the uses of their tokens.
port::UsersReply report_users(const Cluster& cluster, Instant now);

}  // namespace starling::node
