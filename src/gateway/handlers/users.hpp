#pragma once

#include <string>

#include "gateway/handlers/handler.hpp"
#include "port/policy.hpp"

/// The parameters and results of the user.* methods and of cluster.finish_upgrade.
namespace starling::gateway {

void pack_policy_reply(wire::Packer& packer, const port::PolicyReply& reply);
void pack_users(wire::Packer& packer, const port::UsersReply& reply);

/// Returns the user's name and grants for the audit log, as in "shop write=carts monitor".
std::string summary_of(const ring::User& user);

}  // namespace starling::gateway
